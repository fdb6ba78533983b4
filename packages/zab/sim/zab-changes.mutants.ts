import type { MutantsOfTarget } from "@quorate/sim";

const mutants: MutantsOfTarget = {
  target: "zab-changes",
  maxSeeds: 100,
  mutants: [
    {
      bug: "a snapshot is taken without the membership",
      file: "packages/replication/src/driver/snapshot/snapshot-keeper.ts",
      original: "const members = this.#engine.core.membersAt?.(position.index);",
      planted: "const members = this.#engine.core.membersAt?.(-1);",
    },
  ],
};

export default mutants;
