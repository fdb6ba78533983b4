import {
  createKvClient,
  type KvClient,
  KvStateMachine,
  scan,
  serveKv,
  utf8,
  withPrefix,
} from "@quorate/kv";
import { createRaftNode } from "@quorate/raft";
import { createMemoryNetwork } from "@quorate/transport";
import { onTestFinished } from "vitest";

/** Starts the single-node store that a writer script left in `directory`, until the test ends. */
export async function openKv(directory: string): Promise<KvClient> {
  const transport = createMemoryNetwork().transport("n1");
  await transport.start();
  const machine = new KvStateMachine();
  const raft = createRaftNode({ voters: ["n1"], directory }, { transport, machine });
  const stopServing = serveKv(raft, transport);
  await raft.start();
  const client = createKvClient({ nodes: ["n1"] }, { transport });
  onTestFinished(async () => {
    await client.stop();
    stopServing();
    await raft.stop();
    await transport.stop();
  });
  return client;
}

/** Returns the keys under a prefix with their values, as strings. */
export async function contents(client: KvClient, prefix = ""): Promise<Record<string, string>> {
  const found: Record<string, string> = {};
  for await (const { key, value } of scan(client, withPrefix(prefix))) {
    found[utf8(key)] = utf8(value);
  }
  return found;
}
