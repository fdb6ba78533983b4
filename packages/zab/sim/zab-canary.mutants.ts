import type { MutantsOfTarget } from "@quorate/sim";

const mutants: MutantsOfTarget = {
  target: "zab-canary",
  maxSeeds: 300,
  mutants: [
    {
      bug: "replicate() ignores the hold of another node",
      file: "packages/replication/src/replicate/rounds/runner.ts",
      original: "if (this.#heldForMs > 0) await",
      planted: "if (this.#heldForMs < -Infinity) await",
    },
  ],
};

export default mutants;
