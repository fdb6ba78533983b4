import type { MutantsOfTarget } from "@quorate/sim";

const mutants: MutantsOfTarget = {
  target: "message-queue",
  maxSeeds: 100,
  mutants: [
    {
      bug: "a time-out is told as a rejection",
      file: "packages/message-queue/src/client/publisher.ts",
      original: 'reason === "unknown" ? reason : "rejected"',
      planted: '"rejected"',
    },
    {
      bug: "a batch takes the numbers of one whose outcome is unknown",
      firstSeed: 16,
      file: "packages/message-queue/src/client/publisher.ts",
      original: "lane.epoch++;\n      lane.sequence = 0;",
      planted: "",
    },
    {
      bug: "a checkpoint counts on segments that are not synced",
      file: "packages/message-queue/src/storage/segments.ts",
      original: "await open.sync();",
      planted: "",
    },
    {
      bug: "a snapshot lacks what is not in segments yet",
      file: "packages/message-queue/src/storage/queue-machine.ts",
      original: "log.tail = [...this.logOf(key).tail];",
      planted: "",
    },
    {
      bug: "compaction removes the last message of a key",
      file: "packages/message-queue/src/storage/compaction.ts",
      original: "offset < (this.#latest",
      planted: "offset <= (this.#latest",
    },
    {
      bug: "a job that runs is not noted",
      firstSeed: 16,
      file: "packages/message-queue/src/client/worker.ts",
      original: "this.#note(offset, [attempt]);",
      planted: "",
    },
  ],
};

export default mutants;
