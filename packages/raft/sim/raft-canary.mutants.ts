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
    {
      bug: "replicate() forgets the calls that were applied during a download",
      file: "packages/replication/src/replicate/state-stream.ts",
      original: "replica.apply(applied.filter((entry) => entry.index > index));",
      planted: "",
    },
  ],
};

export default mutants;
