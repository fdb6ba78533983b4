// Writes a changelog with a limit of 2,000 bytes per message. It has a set and broadcast state in
// chunks, and the state of a table join with row IDs.
import { createMessageQueue } from "@quorate/message-queue";
import { serveKafka } from "@quorate/message-queue/kafka";
import { publish, start } from "./program.mjs";

await using queue = await createMessageQueue({ directory: "stored/queue" });
const { address } = await serveKafka(queue, { port: 0 });
for (const topic of ["events", "out"]) await queue.createTopic(topic, { partitions: 1 });
await queue.createTopic("shop-changelog", {
  partitions: 1,
  maxMessageBytes: 2_000,
  retention: { byKey: true },
});
const names = (length) => Array.from({ length }, (_, at) => `name ${at}`);
const events = [
  { rules: names(500) },
  { visitors: names(1_000) },
  { product: "a", price: 3 },
  { product: "b", price: 5 },
  { order: 1, of: "a" },
  { order: 2, of: "a" },
];
await publish(queue, events);

const allRead = Promise.withResolvers();
let read = 0;
const run = await start(address, {}, () => {
  if (++read === events.length) allRead.resolve();
});
await allRead.promise;
await run.stop();
await run.done;
