import { connectMessageQueue } from "@quorate/message-queue";
import { createTransactions, postgresDecisions } from "@quorate/transactions";
import pg from "pg";
import { neverExpiring, ready, record, serverAddress, work } from "./drill.mjs";

const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL });
const tx = createTransactions({
  name: "shop",
  decisions: postgresDecisions(pool),
  participants: {},
  ...neverExpiring("overdueMs"),
});
const order = tx.saga("order", (steps) =>
  steps
    .step("reserve", {
      run: ({ key, signal }) => work(key, signal),
      compensate: ({ key }) => record("failed", key),
    })
    .pivot("charge", { run: ({ key, signal }) => work(key, signal) }),
);
await tx.start();

const queue = connectMessageQueue({ nodes: [serverAddress] });
const limits = neverExpiring("sessionTimeoutMs", "rebalanceTimeoutMs");
const options = {
  group: "fulfil",
  concurrency: 20,
  graceMs: Number(process.env.GRACE_MS),
  ...limits,
};
const worker = queue.topic("orders").work(options, async ({ value, signal }) => {
  const { kind } = await order.run(value, value, { signal });
  record(kind === "finished" ? "done" : "failed", value, kind);
});
ready();

process.once("SIGTERM", () => void worker.stop());
await worker.done;
await tx.stop();
await queue.stop();
await pool.end();
