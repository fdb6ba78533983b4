import type { MutantsOfTarget } from "@quorate/sim";

const mutants: MutantsOfTarget = {
  target: "zab-replicate",
  maxSeeds: 120,
  mutants: [
    {
      bug: "replicate() leaves failed timers out of snapshots and transfers",
      file: "packages/replication/src/replicate/timers/timers.ts",
      original: ", ...this.failed.stored()]",
      planted: "]",
    },
    {
      bug: "replicate() reports a forwarded batch without a reply as refused",
      file: "packages/replication/src/replicate/calls/batch-router.ts",
      original: 'wasNotSent(error) ? "unsent" : "unknown"',
      planted: 'wasNotSent(error) ? "unsent" : "unsent"',
    },
  ],
};

export default mutants;
