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
      bug: "replicate() takes no idle snapshot after one has failed",
      file: "packages/replication/src/replicate/snapshot-budget.ts",
      original: "Math.max(RETRY_MS, REST_FACTOR * (nowMs - startedMs))",
      planted: "Infinity",
    },
  ],
};

export default mutants;
