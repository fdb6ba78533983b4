// Writes the directory `stored`: a backup with a timer, and a node that restored it and then crashed.
// Its log has a timer that ran, one that was cancelled and one that is pending.
import { cpSync, rmSync } from "node:fs";
import { replicate } from "@quorate/raft";
import { definition } from "./program.mjs";

const LATE_MS = Date.UTC(2200, 0);
const original = await replicate({ ...definition, directory: "original" });
await original.actions.set("restored", LATE_MS);
await original.backup("stored/state.backup");
await original.stop();

const node = await replicate({ ...definition, directory: "running" });
const until = async (holds) => {
  while (!holds()) await new Promise((resolve) => setTimeout(resolve, 10));
};
await node.restore("stored/state.backup");
await until(() => node.metrics().snapshotIndex === node.metrics().appliedIndex);
await node.actions.set("cancelled", LATE_MS);
await Promise.all([node.actions.set("ran", 0), node.actions.unset("cancelled"), node.actions.set("logged", LATE_MS)]);
await until(() => node.readLocal((state) => state.rung.length > 0));
const { appliedIndex } = node.metrics();
await until(() => node.metrics().appliedIndex > appliedIndex); // the checkpoint
cpSync("running", "stored/node", { recursive: true, filter: (path) => !path.includes(".quorate-lock") });
if (node.metrics().snapshotIndex >= appliedIndex) throw new Error("the calls must be in the log");
await node.stop();
for (const directory of ["original", "running"]) rmSync(directory, { recursive: true });
