import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import type { StartWork } from "@quorate/bench";
import { freePort } from "@quorate/servers";

/** Starts three nodes. Whichever leads generates the load, so no call is forwarded. */
export function onLeader(api: "commits" | "calls"): StartWork {
  return async (directory, callers) => {
    const peers: string[] = [];
    while (peers.length < 3) peers.push(`127.0.0.1:${await freePort()}`);
    const nodes = peers.map((listen, at) => {
      const args = [api, String(callers), join(directory, String(at)), listen, ...peers];
      return fork(join(import.meta.dirname, "node-process.ts"), args).on("exit", () =>
        process.exit(1),
      );
    });
    await Promise.all(nodes.map((node) => once(node, "message")));
    let at = 0;
    return async (operations) => {
      while (!(await ranAsLeader(nodes[at]!, operations))) {
        at = (at + 1) % nodes.length;
        await setTimeout(10);
      }
    };
  };
}

async function ranAsLeader(node: ChildProcess, operations: number): Promise<boolean> {
  node.send(operations);
  const [hasRun] = (await once(node, "message")) as [boolean];
  return hasRun;
}
