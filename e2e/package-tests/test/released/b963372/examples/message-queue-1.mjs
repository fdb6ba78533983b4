import { createMessageQueue } from "@quorate/message-queue";

const queue = await createMessageQueue(); // in memory; { directory: "data" } keeps it
await queue.createTopic("orders", { partitions: 4 });
const orders = queue.topic("orders");

console.log(await orders.publish({ key: "table-7", value: { dish: "Ramen" } }));
// { kind: 'committed', partition: …, offset: 0 }

// As a stream: in order, from where the group was.
for await (const batch of orders.subscribe({ group: "billing" })) {
  for (const { value } of batch.messages) console.log("billed", value);
  await batch.commit();
  break;
}

// As jobs: many at once, and again when they throw.
const worker = orders.work({ group: "mail", concurrency: 20, backoffMs: 100 }, (job) => {
  if (job.attempt === 1) throw new Error("the mail server is down");
  console.log("mailed", job.value, "at attempt", job.attempt);
  void worker.stop();
});
await worker.done;
await queue.close();
