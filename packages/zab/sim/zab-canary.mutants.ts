import type { MutantsOfTarget } from "@quorate/sim";

const mutants: MutantsOfTarget = {
  target: "zab-canary",
  maxSeeds: 300,
  mutants: [
    {
      bug: "replicate() lets the transfer of a crashed sender block a handover",
      file: "packages/replication/src/replicate/handover.ts",
      original: "if (!sender.isSending) await sender.abortIfAbandoned(stalledMs);",
      planted: "",
    },
  ],
};

export default mutants;
