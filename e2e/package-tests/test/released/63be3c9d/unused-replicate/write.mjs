// Writes a backup, and a node whose snapshot records that only a timer has run.
import { setTimeout } from "node:timers/promises";
import { rmSync } from "node:fs";
import { replicate } from "@quorate/raft";

const code = { state: { rung: [] }, actions: { ring: (state, name) => state.rung.push(name) } };
const setUpTimers = (timers) => timers.schedule("first", 0, "ring", "timer");
const node = await replicate({ ...code, directory: "stored/node", setUpTimers });
while ((await node.read((state) => state.rung.length)) === 0) await setTimeout(10);
await node.stop();

const other = await replicate({ ...code, directory: "other" });
await other.actions.ring("backup");
await other.backup("stored/state.backup");
await other.stop();
rmSync("other", { recursive: true });
