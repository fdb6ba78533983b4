import type { MutantsOfTarget } from "@quorate/sim";

const mutants: MutantsOfTarget = {
  target: "zab-topics",
  maxSeeds: 100,
  mutants: [
    {
      bug: "a replaced state causes no gap for a waiting subscriber",
      file: "packages/replication/src/replicate/topics/topic-hub.ts",
      original: "session.queue && session.index >= index ? [] : undefined",
      planted: "[]",
    },
  ],
};

export default mutants;
