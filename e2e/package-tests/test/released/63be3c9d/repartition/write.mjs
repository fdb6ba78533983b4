// Writes a broker's data after each task has committed once, at its stop. Half of the orders are
// in open windows, and the others wait in the repartition topic with the tasks' watermarks.
import { createMessageQueue } from "@quorate/message-queue";
import { serveKafka } from "@quorate/message-queue/kafka";
import { publishOrders, startApplication } from "./program.mjs";

await using queue = await createMessageQueue({ directory: "stored/queue" });
const { address } = await serveKafka(queue, { port: 0 });
await queue.createTopic("orders", { partitions: 2 });
await queue.createTopic("windows");
await publishOrders(queue, 100);
await publishOrders(queue, 1_100);

const allRead = Promise.withResolvers();
let read = 0;
const application = await startApplication(address, 50_000, () => {
  if (++read === 16) allRead.resolve();
});
await allRead.promise;
await application.stop();
await application.done;
