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
    {
      bug: "replicate() keeps asking a source that cannot reach the log",
      file: "packages/replication/src/replicate/state-sync.ts",
      original: "this.#sources.arrange([...voters, ...learners])",
      planted: "[...voters, ...learners]",
    },
  ],
};

export default mutants;
