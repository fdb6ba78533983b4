import { mkdtempSync, rmSync } from "node:fs";
import { createFileSystem, createStorageNode } from "@quorate/file-system";
import { startLocalKv } from "@quorate/kv/local";
import { createMemoryNetwork } from "@quorate/transport";

const directory = mkdtempSync("files-");
const metadata = await startLocalKv(); // In memory. Use a replicated store in production.
const kv = await metadata.client();
const network = createMemoryNetwork();
const transports = ["n1", "n2", "n3"].map((name) => network.transport(name));
const nodes = transports.map((transport) =>
  createStorageNode({ directory: `${directory}/${transport.nodeId}` }, { kv, transport }),
);
const transport = network.transport("client");
for (const each of [transport, ...transports, ...nodes]) await each.start();

const fs = createFileSystem({}, { kv, transport });
await fs.writeFile("/logs/today", "an order\n".repeat(100_000)); // Streams work too.
await nodes[0]?.stop();
const { offset } = await fs.append("/logs/today", "one more");
console.log(String(await fs.readFile("/logs/today", { from: offset }))); // one more
console.log((await fs.health()).underReplicated); // 1

for (const each of [...nodes, ...transports, transport, metadata]) await each.stop();
rmSync(directory, { recursive: true });
