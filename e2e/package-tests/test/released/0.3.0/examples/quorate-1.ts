import { replicate } from "@quorate/raft";

const counter = await replicate({
  directory: "counter-data", // Add `listen` and `peers` to run on several machines.
  state: { total: 0 },
  actions: {
    add: (state, amount: number) => (state.total += amount),
  },
});

await counter.ready();
console.log(await counter.actions.add(2)); // On the disks of a majority, and applied exactly once.
await counter.stop();
