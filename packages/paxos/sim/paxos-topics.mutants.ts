import type { MutantsOfTarget } from "@quorate/sim";

const mutants: MutantsOfTarget = {
  target: "paxos-topics",
  maxSeeds: 100,
  mutants: [
    {
      bug: "a subscriber gets the events that its query's result includes",
      file: "packages/replication/src/replicate/topics/subscriptions.ts",
      original: "if (index > subscription.gapIndex)",
      planted: "if (subscription.gapIndex < Infinity)",
    },
  ],
};

export default mutants;
