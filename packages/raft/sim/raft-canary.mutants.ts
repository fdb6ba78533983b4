import type { MutantsOfTarget } from "@quorate/sim";

const mutants: MutantsOfTarget = {
  target: "raft-canary",
  maxSeeds: 120,
  mutants: [
    {
      bug: "replicate() runs a batch that has blocked a leader without a hold",
      file: "packages/replication/src/replicate/rounds/runner.ts",
      original: "mayBeSlow ? this.#holdForUnknownMs : 0",
      planted: "mayBeSlow ? 0 : 0",
    },
    {
      bug: "replicate() lets a leader skip an action that it does not have",
      file: "packages/replication/src/replicate/calls/batch-router.ts",
      original: " || !isKnown) return",
      planted: " || (!isKnown && false)) return",
    },
  ],
};

export default mutants;
