import type { MutantsOfTarget } from "@quorate/sim";

const HOST = "packages/raft/src/host";

const mutants: MutantsOfTarget = {
  target: "raft-host",
  maxSeeds: 100,
  mutants: [
    {
      bug: "the cleaner drops the last hard state",
      file: `${HOST}/group-places.ts`,
      original: 'if (record.kind === "hard-state") return this.hardStatePlace;',
      planted: 'if (record.kind === "hard-state") return undefined;',
    },
  ],
};

export default mutants;
