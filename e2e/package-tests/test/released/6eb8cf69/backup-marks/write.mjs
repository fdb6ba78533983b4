// Writes two locations of scheduled backups that an original and its copy have shared. In
// stored/rivals the original is unchanged since the copy began, and in stored/copied it has changed.
import { cp, rm } from "node:fs/promises";
import { setTimeout } from "node:timers/promises";
import { replicate } from "@quorate/raft";

const start = (directory) =>
  replicate({
    directory,
    state: { orders: [] },
    actions: { place: (state, order) => state.orders.push(order) },
    backups: { to: "stored/copied", intervalMs: 100 },
  });

async function place(node, order) {
  await node.actions.place(order);
  const placedMs = Date.now();
  while (node.metrics().backupTimestampMs < placedMs + 500) await setTimeout(50);
}

const original = await start("stored/original");
await place(original, "first");
const copy = await start("stored/copy");
await place(copy, "test");
await copy.stop();
await cp("stored/copied", "stored/rivals", { recursive: true });
await place(original, "second");
await original.stop();
for (const name of ["original", "copy"]) await rm(`stored/${name}`, { recursive: true });
