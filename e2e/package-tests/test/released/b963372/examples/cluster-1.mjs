import { mkdtempSync, rmSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { ClusterNodes, openClusterFolder, runNode } from "@quorate/cluster/nodes";

// Each node runs this same file, and goes no further than here.
if (process.send) await runNode(JSON.parse(process.argv[2] ?? ""));

const path = mkdtempSync("stock-");
const folder = await openClusterFolder(path, { nodes: 3 });
const program = fileURLToPath(import.meta.url);
const cluster = await ClusterNodes.open(folder, { program, shards: ["stock"] });
await cluster.start();

const stock = cluster.stores.get("stock");
await stock?.put("noodles", "40"); // on the disks of a majority
cluster.process("n1").kill(); // it is started again
console.log(String((await stock?.get("noodles"))?.value)); // 40

const { nodeIds } = await cluster.members.replace("n2");
console.log(nodeIds); // [ 'n1', 'n3', 'n4' ]

await cluster.stop();
rmSync(path, { recursive: true });
