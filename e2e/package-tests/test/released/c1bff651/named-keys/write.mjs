// Writes `stored`: a decision log with an open saga whose idempotency keys contain its name.
import assert from "node:assert/strict";
import { createTransactions, logDecisions } from "@quorate/transactions";
import { clock } from "../../b963372/writing.mjs";

await using decisions = logDecisions("stored", { clock });
await using transactions = createTransactions({ name: "travel", decisions, participants: {} });
const abort = new AbortController();
const trip = transactions.saga("trip", (steps) =>
  steps
    .step("hotel", { run: async ({ key }) => key })
    .step("flight", { run: async () => abort.abort() }),
);
await transactions.start();
await assert.rejects(trip.run("t1", { to: "Rome" }, { signal: abort.signal }));
