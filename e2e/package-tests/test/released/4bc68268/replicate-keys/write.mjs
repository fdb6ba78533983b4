// Writes the directory `stored`: a backup with an idempotency key, and a crashed node that restored
// it. The node has keys in its snapshot and its log, and the long run of a slow timer in both.
import { cpSync, rmSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { replicate, withIdempotencyKey } from "@quorate/raft";

const definition = {
  keyRetentionMs: 1e14,
  state: { calls: 0, rung: 0 },
  actions: {
    add: (state, order) => ({ order, call: ++state.calls }),
    remind() {
      this.schedule("slow", this.now, "ring");
    },
    ring(state) {
      for (const endMs = Date.now() + 800; Date.now() < endMs; );
      state.rung++;
    },
  },
};
const add = (node, key) => withIdempotencyKey(node, key).actions.add({ key, items: new Set([1n]) });
const ring = async (node, count) => {
  await node.actions.remind();
  while (node.readLocal((state) => state.rung) < count) await sleep(1);
};

const original = await replicate({ ...definition, directory: "original" });
await add(original, "restored");
await original.backup("stored/state.backup");
await original.stop();

const first = await replicate({ ...definition, directory: "running" });
await first.restore("stored/state.backup");
await add(first, "in the snapshot");
await ring(first, 1);
await first.stop();
const node = await replicate({ ...definition, directory: "running" });
await ring(node, 2);
await add(node, "in the log");
cpSync("running", "stored/node", { recursive: true, filter: (path) => !path.includes(".quorate-lock") });
if (node.metrics().snapshotIndex >= node.metrics().appliedIndex) throw new Error("the last key must be in the log");
await node.stop();
for (const directory of ["original", "running"]) rmSync(directory, { recursive: true });
