import type { MutantsOfTarget } from "@quorate/sim";

const mutants: MutantsOfTarget = {
  target: "raft-canary",
  maxSeeds: 120,
  mutants: [
    {
      bug: "replicate() lets an edited follower write the first checkpoint",
      file: "packages/replication/src/replicate/checkpoints.ts",
      original: "return this.isConfirming && this.#parts.readiness.isReadable && !this.#isClosed;",
      planted: "return false;",
    },
    {
      bug: "replicate() stops the only replica in sync without handing its state over",
      file: "packages/replication/src/replicate/handover.ts",
      original: "if (isFree()) return sync.sendTrustedState(false);",
      planted: "if (isFree()) return;",
    },
  ],
};

export default mutants;
