// Writes the directory `stored`: a backup with a recorded shape and a failed timer, and a node that
// crashed. Its snapshot has the same. Its log adds `totals.tips`, and deletes `totals.sold`.
import { cpSync, mkdirSync, rmSync } from "node:fs";
import { replicate } from "@quorate/raft";

const options = {
  directory: "running",
  snapshotAfterIdleMs: 600_000,
  state: { totals: { sold: 0, refunds: 0 } },
  actions: {
    remove: (state, name) => delete state.totals[name],
    ring() {
      throw new RangeError("planned");
    },
  },
  setUpTimers: (timers) => timers.schedule("failed", 0, "ring"),
};
const first = await replicate(options);
await first.actions.remove("refunds");
while (first.metrics().failedTimers < 1) await new Promise((resolve) => setTimeout(resolve, 10));
mkdirSync("stored");
await first.backup("stored/state.backup");
await first.stop();

const node = await replicate({ ...options, state: { totals: { sold: 0, refunds: 0, tips: 5 } } });
const { snapshotIndex } = node.metrics();
await node.actions.remove("sold");
cpSync("running", "stored/node", { recursive: true, filter: (path) => !path.includes(".quorate-lock") });
if (node.metrics().snapshotIndex > snapshotIndex) throw new Error("the declaration must be in the log");
await node.stop();
rmSync("running", { recursive: true });
