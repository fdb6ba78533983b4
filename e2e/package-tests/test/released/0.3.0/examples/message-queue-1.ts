import { createMessageQueue } from "@quorate/message-queue";

// In memory. Pass { directory: "data" } to store messages on disk.
const queue = await createMessageQueue();
await queue.createTopic("orders", { partitions: 4 });
const orders = queue.topic<{ dish: string }>("orders");

const outcome = await orders.publish({ value: { dish: "Ramen" }, jobId: "order-42" });
// After "unknown", publish again. The job ID prevents a duplicate.
if (outcome.kind !== "committed") throw new Error(`${outcome.kind}: ${outcome.message}`);

// A worker runs messages as concurrent jobs, and retries a job that throws or times out.
const onWarning = (warning: Error) => console.warn(warning.message);
const options = { group: "mail", concurrency: 20, timeoutMs: 10_000, backoffMs: 100, onWarning };
const worker = orders.work(options, (job) => {
  if (job.attempt === 1) throw new Error("the mail server is down");
  console.log("mailed", job.value.dish, "in attempt", job.attempt);
  void worker.stop();
});
await worker.done;
await queue.stop();
