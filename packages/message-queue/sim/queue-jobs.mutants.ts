import type { MutantsOfTarget } from "@quorate/sim";

const mutants: MutantsOfTarget = {
  target: "queue-jobs",
  maxSeeds: 40,
  mutants: [
    {
      bug: "a running job is not recorded",
      file: "packages/message-queue/src/client/partition-jobs.ts",
      original:
        "progress.record(record.offset, [slot.isAlone ? attempt : attempt - 1, 0, 0, interruptions + 1]);",
      planted: "",
    },
    {
      bug: "the suspects of a crash are retried together",
      file: "packages/message-queue/src/client/partition-jobs.ts",
      original: "interruptions > 0 ? context.isolationMs(interruptions) : undefined",
      planted: "undefined",
    },
    {
      bug: "a timeout does not end a hung job",
      file: "packages/message-queue/src/client/job-run.ts",
      original: 'this.#decide({ kind: "failed", error });',
      planted: "",
    },
    {
      bug: "the result of a job that blocked its worker is discarded",
      firstSeed: 10,
      file: "packages/message-queue/src/client/partition-jobs.ts",
      original: "this.#context.lateResults.add(lease.key, offset, result);",
      planted: "void [lease, offset, result];",
    },
    {
      bug: "a group skips the first messages of an added partition",
      file: "packages/message-queue/src/core/positions.ts",
      original: "version < 2 ? [lease.key] :",
      planted: "version > 0 ? [lease.key] :",
    },
    {
      bug: "a Kafka client's commit removes the waiting jobs",
      file: "packages/message-queue/src/core/positions.ts",
      original: "if (jobOffset < next)",
      planted: "if (jobOffset < 0)",
    },
    {
      bug: "a job ID is not recognized",
      file: "packages/message-queue/src/core/job-ids.ts",
      original: "if (at < bucket.usedBytes) {",
      planted: "if (at < 0) {",
    },
    {
      bug: "a dead letter is retried twice",
      file: "packages/message-queue/src/core/dead-letters.ts",
      original: " && nextUnresolved(before, offset) === offset",
      planted: "",
    },
  ],
};

export default mutants;
