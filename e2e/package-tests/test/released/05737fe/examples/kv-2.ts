import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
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

const directory = mkdtempSync(join(tmpdir(), "kv-example-"));
const network = createMemoryNetwork();
const voters = ["ada", "bob", "cyd"];
const nodes = [];
for (const name of voters) {
  const transport = network.transport(name);
  await transport.start();
  const options = { voters, directory: join(directory, name) };
  const node = createRaftNode(options, { transport, machine: new KvStateMachine() });
  serveKv(node, transport);
  await node.start();
  nodes.push(node);
}

const transport = network.transport("client");
await transport.start();
const kv = createKvClient({ nodes: voters }, { transport });

const outcome = await kv.put("order/1", "soup for two");
switch (outcome.kind) {
  case "committed":
    console.log(`at revision ${outcome.result.revision}`);
    break;
  case "rejected":
    console.log(`surely not done: ${outcome.reason}`);
    break;
  case "unknown":
    console.log(`may have been done: ${outcome.reason}`);
}
await kv.transaction({
  compares: [version("order/2", "=", 0)], // not there yet
  success: [put("order/2", "noodles")],
  failure: [],
});
const { kvs, count } = await kv.range(withPrefix("order/"), { limit: 10 });
for (const { key, value } of kvs) console.log(`${utf8(key)} of ${count}: ${utf8(value)}`);

await kv.stop();
for (const node of nodes) await node.stop();
rmSync(directory, { recursive: true });
process.exit();
