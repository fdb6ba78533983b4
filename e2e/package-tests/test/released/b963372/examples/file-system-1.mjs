import { mkdtempSync, rmSync } from "node:fs";
import { createFileSystem, createStorageNode } from "@quorate/file-system";
import { startLocalKv } from "@quorate/kv/local";
import { createMemoryNetwork } from "@quorate/transport";

const folder = mkdtempSync("files-");
const names = await startLocalKv(); // in memory; on real machines, a replicated store
const kv = await names.client();
const network = createMemoryNetwork();
const transports = ["n1", "n2", "n3"].map((name) => network.transport(name));
const nodes = transports.map((transport) =>
  createStorageNode({ directory: `${folder}/${transport.nodeId}` }, { kv, transport }),
);
for (const each of [...transports, ...nodes]) await each.start();

const fs = createFileSystem({}, { kv, transport: transports[0] });
await fs.writeFile("/logs/today", "an order\n".repeat(100_000)); // or any stream
await nodes[0].stop();
const { offset } = await fs.append("/logs/today", "one more");
console.log(String(await fs.readFile("/logs/today", { from: offset - 9 }))); // an order, one more
console.log((await fs.health()).tooFew); // 1: its block has two copies of three

for (const each of [...nodes, ...transports]) await each.stop();
await names[Symbol.asyncDispose]();
rmSync(folder, { recursive: true });
