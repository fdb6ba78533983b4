import { mkdtempSync, rmSync } from "node:fs";
import { join } from "node:path";
import {
  createKvClient,
  KvStateMachine,
  put,
  serveKv,
  utf8,
  version,
  withPrefix,
} from "@quorate/kv";
import { createRaftNode } from "@quorate/raft";
import { createMemoryNetwork } from "@quorate/transport";

const directory = mkdtempSync("store-");
const network = createMemoryNetwork();
const voters = ["n1", "n2", "n3"];
const nodes = [];
for (const name of voters) {
  const transport = network.transport(name);
  await transport.start();
  const machine = new KvStateMachine();
  const node = createRaftNode({ voters, directory: join(directory, name) }, { transport, machine });
  serveKv(node, transport);
  await node.start();
  nodes.push(node);
}

const transport = network.transport("client");
await transport.start();
const kv = createKvClient({ nodes: voters }, { transport });

const written = await kv.put("order/1", "soup for two");
console.log(written.kind); // committed: on the disks of a majority

await nodes.find((node) => node.status().role === "leader")?.stop();
console.log("the leader is gone");

await kv.transaction({
  compares: [version("order/2", "=", 0)], // only if it does not exist yet
  success: [put("order/2", "noodles")],
  failure: [],
});
const { kvs } = await kv.range(withPrefix("order/"));
for (const { key, value } of kvs) console.log(utf8(key), "=", utf8(value));
// order/1 = soup for two
// order/2 = noodles

await kv.stop();
for (const node of nodes) await node.stop();
rmSync(directory, { recursive: true });
