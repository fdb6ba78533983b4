import { fork } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { closedLoop, type StartWork } from "@quorate/bench";
import { connectKv } from "@quorate/kv";
import { connectMessageQueue } from "@quorate/message-queue";
import { connect } from "@quorate/raft";
import { freePort } from "@quorate/servers";

type Store = "kv" | "queue" | "replicate";
type Write = (key: string, value: string) => Promise<unknown>;

interface Values {
  readonly actions: { put(state: never, key: string, value: string): void };
}

const KEYS = 1_000;

/** Starts three nodes of a store. A client in this process writes values to them. */
export function onStore(store: Store): StartWork {
  return async (directory, callers, valueBytes) => {
    const nodes: string[] = [];
    while (nodes.length < 3) nodes.push(`127.0.0.1:${await freePort()}`);
    const children = nodes.map((listen, at) => {
      const args = [store, join(directory, String(at)), listen, ...nodes];
      return fork(join(import.meta.dirname, "store-process.ts"), args).on("exit", () =>
        process.exit(1),
      );
    });
    await Promise.all(children.map((child) => once(child, "message")));
    const write = await connectTo(store, nodes);
    const value = "v".repeat(valueBytes);
    let count = 0;
    return closedLoop(callers, () => write(`key/${count++ % KEYS}`, value));
  };
}

async function connectTo(store: Store, nodes: readonly string[]): Promise<Write> {
  if (store === "replicate") return (await connect<Values>({ nodes })).actions.put;
  if (store === "kv") {
    const kv = await connectKv({ nodes });
    return async (key, value) => requireCommitted(await kv.put(key, value));
  }
  const queue = connectMessageQueue({ nodes });
  await queue.createTopic("values");
  const topic = queue.topic<string>("values");
  return async (key, value) => requireCommitted(await topic.publish({ key, value }));
}

function requireCommitted({ kind }: { readonly kind: string }): void {
  if (kind !== "committed") throw new Error(`a write was ${kind}`);
}
