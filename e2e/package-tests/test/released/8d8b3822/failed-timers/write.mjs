// Writes the directory `stored`: a backup with failed timers, and a node that crashed. Its snapshot
// has three of them. Its log has a version without `migrate`, and each command for timers.
import { cpSync, rmSync } from "node:fs";
import { replicate } from "@quorate/raft";

const options = {
  directory: "running",
  confirmResults: "always",
  state: { rung: [] },
  actions: { ring: (state, name) => state.rung.push(name) },
  setUpTimers(timers, _state, fromVersion) {
    if (fromVersion > 0) timers.schedule("cancelled", Date.UTC(2200, 0), "ring", "cancelled");
    else for (const name of ["kept", "rerun", "discarded"]) timers.schedule(name, 0, "ring", name);
  },
};
const ring = () => {
  throw new RangeError("planned");
};
const first = await replicate({ ...options, actions: { ring } });
while (first.metrics().failedTimers < 3) await new Promise((resolve) => setTimeout(resolve, 10));
await first.backup("stored/state.backup");
await first.stop();

const node = await replicate({ ...options, version: 2 });
const { snapshotIndex } = node.metrics();
await Promise.all([node.timers.rerun("rerun"), node.timers.discard("discarded"), node.timers.cancel("cancelled")]);
cpSync("running", "stored/node", { recursive: true, filter: (path) => !path.includes(".quorate-lock") });
if (node.metrics().snapshotIndex > snapshotIndex) throw new Error("the new version must be in the log");
await node.stop();
rmSync("running", { recursive: true });
