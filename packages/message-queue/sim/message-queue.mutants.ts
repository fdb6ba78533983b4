import type { MutantsOfTarget } from "@quorate/sim";

const mutants: MutantsOfTarget = {
  target: "message-queue",
  maxSeeds: 100,
  mutants: [
    {
      bug: "a timeout is reported as a rejection",
      file: "packages/message-queue/src/client/publisher.ts",
      original: 'reason === "unknown" ? "unknown" : "rejected"',
      planted: '"rejected"',
    },
    {
      bug: "a batch reuses the sequence numbers of one whose outcome is unknown",
      file: "packages/message-queue/src/client/publisher.ts",
      original: "session.epoch++;\n      session.sequence = 0;",
      planted: "",
    },
    {
      bug: "a checkpoint relies on segments that are not synced",
      file: "packages/message-queue/src/storage/segments.ts",
      original: "await open.sync();",
      planted: "",
    },
    {
      bug: "a snapshot omits the messages that are not in segments yet",
      file: "packages/message-queue/src/storage/partition-log.ts",
      original: "log.tail = [...this.tail];",
      planted: "",
    },
    {
      bug: "compaction removes the last message of a key",
      file: "packages/message-queue/src/storage/compaction.ts",
      original: "offset < (this.#latest",
      planted: "offset <= (this.#latest",
    },
    {
      bug: "a stop gives up a subscriber's batch before its commit",
      file: "packages/message-queue/src/client/subscription.ts",
      original: "if (held && drainTimeoutMs > 0) {",
      planted: "held?.done();\n    if (held && drainTimeoutMs > 0) {",
    },
    {
      bug: "a stop waits without a limit for the loop that has called it",
      file: "packages/message-queue/src/client/subscription.ts",
      original: "pause(link.options.clock, drainTimeoutMs,",
      planted: "pause(link.options.clock, Infinity,",
    },
  ],
};

export default mutants;
