// Writes a broker's data after an application crashed. Both partitions have committed totals and
// open windows. Partition 0 also has an open transaction with output, state changes and offsets.
import { setTimeout } from "node:timers/promises";
import { createMessageQueue } from "@quorate/message-queue";
import { serveKafka } from "@quorate/message-queue/kafka";
import { publishOrders, startApplication } from "./program.mjs";

const queue = await createMessageQueue({ directory: "stored/queue" });
const { address } = await serveKafka(queue, { port: 0 });
await queue.createTopic("orders", { partitions: 2 });
for (const topic of ["totals", "windows", "subtotals"]) await queue.createTopic(topic);

await publishOrders(queue, 0, ["north", 100, 1], ["north", 1_100, 2], ["east", 1_200, 4]);
await publishOrders(queue, 1, ["south", 200, 100], ["south", 1_300, 200], ["west", 1_400, 400]);
const first = await startApplication(address);
const committed = async () => (await queue.lag("revenue")).filter(({ offset }) => offset === 3);
do await setTimeout(100);
while ((await committed()).length < 2);
await first.stop();
// The open transaction is only in the log, and everything before it is also in a checkpoint.
await queue.raft.takeSnapshot();

// The first order is too late for its window, and `onDropped` is called just before the commit.
await publishOrders(queue, 0, ["north", 300, 8], ["north", 1_500, 16]);
await startApplication(address, {
  onDropped: () => process.exit(),
  commitEveryMs: 2_000,
  // The test's process joins the group when this session has expired.
  sessionTimeoutMs: 500,
  // Longer than a test, so that only the partition's next owner can abort the transaction.
  transactionTimeoutMs: 900_000,
});
