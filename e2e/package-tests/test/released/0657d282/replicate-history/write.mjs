// Writes a node and a location of backups whose history has calls with events, a timer's call, a
// migration, the restore of a path, and a restore from the backups.
import { rm, writeFile } from "node:fs/promises";
import { setTimeout } from "node:timers/promises";
import { replicate } from "@quorate/raft";
import { runCommandLine } from "@quorate/replication/command/internal";
import { options } from "./program.mjs";

async function backedUp(node) {
  await setTimeout(3_000);
  while (node.metrics().backupLagMs > 0) await setTimeout(100);
  await node.stop();
}

const listen = "127.0.0.1:0";
let node = await replicate({ ...options("stored", "lost"), version: 1, listen });
await node.actions.add("tea", 1);
await node.actions.addLater("rice", 2);
await backedUp(node);

node = await replicate({ ...options("stored", "lost"), listen });
await node.actions.add("tea", 1_000);
const changes = [];
for await (const change of node.changes()) if (changes.push(change) === 6) break;
const command = ["restore", "--before", changes[5].position, "--path", "stock.tea", "--yes"];
await runCommandLine([process.execPath, import.meta.filename, ...command, "--nodes", node.address]);
await backedUp(node);
await rm("stored/lost", { recursive: true });

node = await replicate(options("stored", "node"));
await node.actions.add("salt", 3);
await backedUp(node);
await writeFile("stored/position", changes[1].position);
