import type { MutantsOfTarget } from "@quorate/sim";

const mutants: MutantsOfTarget = {
  target: "paxos-replicate",
  maxSeeds: 40,
  mutants: [
    {
      bug: "replicate() leaves its sequence numbers out of a snapshot",
      file: "packages/replication/src/replicate/replica.ts",
      original: "this.#progress = progress;",
      planted: "this.#progress = { ...progress, sequences: new Map() };",
    },
  ],
};

export default mutants;
