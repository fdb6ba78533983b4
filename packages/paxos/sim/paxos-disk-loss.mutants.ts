import type { MutantsOfTarget } from "@quorate/sim";

const mutants: MutantsOfTarget = {
  target: "paxos-disk-loss",
  maxSeeds: 200,
  mutants: [
    {
      bug: "a durable state is trusted, whichever log it came from",
      file: "packages/replication/src/driver/state-origin.ts",
      original:
        'if (!position || (owner !== undefined && owner === identity.storageId)) return "own";',
      planted: 'if (!position || position.index >= 0) return "own";',
    },
  ],
};

export default mutants;
