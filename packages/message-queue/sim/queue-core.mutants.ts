import type { MutantsOfTarget } from "@quorate/sim";

const mutants: MutantsOfTarget = {
  target: "queue-core",
  maxSeeds: 100,
  mutants: [
    {
      bug: "a retried batch is not recognized",
      file: "packages/message-queue/src/core/producers.ts",
      original: "if (known?.epoch !== epoch) return undefined;",
      planted: "return undefined;",
    },
    {
      bug: "a replaced producer is not fenced",
      file: "packages/message-queue/src/core/transactions.ts",
      original: "if (transaction.epoch !== epoch) throw fenced(id);",
      planted: "",
    },
    {
      bug: "the rest of a transaction that has timed out is committed",
      file: "packages/message-queue/src/core/transactions.ts",
      original: "transaction.epoch = Math.min(transaction.epoch, LAST_EPOCH) + 1;",
      planted: "",
    },
    {
      bug: "an aborted transaction moves its group",
      file: "packages/message-queue/src/core/transactions.ts",
      original: "commits && group",
      planted: "group",
    },
    {
      bug: "a partition is reassigned before its owner has released it",
      file: "packages/message-queue/src/core/consumer-group.ts",
      original: "!all.some(({ held }) => held.has(key))",
      planted: "true",
    },
    {
      bug: "a generation starts without all members",
      file: "packages/message-queue/src/core/classic-group.ts",
      original: "members.every(({ hasJoined })",
      planted: "members.some(({ hasJoined })",
    },
    {
      bug: "an earlier generation commits",
      file: "packages/message-queue/src/core/classic-group.ts",
      original: "group?.epoch === who.epoch",
      planted: "group",
    },
  ],
};

export default mutants;
