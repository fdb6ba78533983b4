import { mkdtempSync, rmSync } from "node:fs";
import { startFileSystemNode } from "@quorate/file-system";

const root = mkdtempSync("files-");
const peers = ["127.0.0.1:7301", "127.0.0.1:7302", "127.0.0.1:7303"];
const start = (listen: string, at: number) =>
  startFileSystemNode({ directory: `${root}/${at}`, listen, peers });
const nodes = await Promise.all(peers.map(start));
for (const node of nodes) await node.ready();

const fs = nodes[0]!.files;
await fs.writeFile("/logs/today", "an order\n".repeat(100_000)); // Streams work too.
const { offset } = await fs.append("/logs/today", "one more");
await nodes[2]!.stop();
console.log(String(await fs.readFile("/logs/today", { from: offset }))); // one more
console.log((await fs.health()).underReplicated); // 1

for (const node of nodes) await node.stop();
rmSync(root, { recursive: true });
