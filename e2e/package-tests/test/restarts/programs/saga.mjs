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
      run: ({ key }) => work(key),
      compensate: ({ key }) => record("failed", key),
    })
    .pivot("charge", { run: ({ key }) => work(key) }),
);
await tx.start();

const queue = connectMessageQueue({ nodes: [serverAddress] });
const worker = queue
  .topic("orders")
  .work({ group: "fulfil", concurrency: 20 }, async ({ value, signal }) => {
    const { kind } = await order.run(value, value, { signal });
    record(kind === "finished" ? "done" : "failed", value, kind);
  });
ready();

process.once("SIGTERM", async () => {
  await worker.stop();
  await tx.stop();
  await queue.stop();
  await pool.end();
});
