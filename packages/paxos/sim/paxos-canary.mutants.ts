import type { MutantsOfTarget } from "@quorate/sim";

const mutants: MutantsOfTarget = {
  target: "paxos-canary",
  maxSeeds: 120,
  mutants: [
    {
      bug: "replicate() takes no idle snapshot after one has failed",
      file: "packages/replication/src/replicate/node/snapshot-budget.ts",
      original: "Math.max(RETRY_MS, REST_FACTOR * (nowMs - startedMs))",
      planted: "Infinity",
    },
  ],
};

export default mutants;
