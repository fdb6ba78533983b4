import type { MutantsOfTarget } from "@quorate/sim";

const mutants: MutantsOfTarget = {
  target: "zab-replicate",
  maxSeeds: 120,
  mutants: [
    {
      bug: "replicate() returns a result that a checkpoint has refuted",
      file: "packages/replication/src/replicate/call-queue.ts",
      original: "if (isTrue) return this.#deliver",
      planted: "if (isTrue || results) return this.#deliver",
    },
    {
      bug: "replicate() leaves failed timers out of snapshots and transfers",
      file: "packages/replication/src/replicate/timers.ts",
      original: ", ...this.failed.stored()]",
      planted: "]",
    },
  ],
};

export default mutants;
