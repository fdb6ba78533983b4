// Usage: write-state.mjs raft|paxos DIRECTORY. Writes a snapshot, then calls and their checkpoint,
// and exits before another snapshot covers them.
import { setTimeout } from "node:timers/promises";

const [algorithm, directory] = process.argv.slice(2);
const { replicate } = await import(`@quorate/${algorithm}`);
const options = {
  directory,
  state: { values: new Map(), ids: [] },
  actions: {
    put(state, key, value) {
      state.values.set(key, value);
      state.ids.push(this.randomUUID());
    },
  },
};
const value = [1.5, 2n, "é😀", null, true, new Date(3), new Set(["a"]), Buffer.from("b"), { c: 4 }];

const first = await replicate(options);
await first.actions.put("in the snapshot", value);
await first.stop();

const second = await replicate(options);
await second.actions.put("in the log", value);
await setTimeout(150);
process.exit();
