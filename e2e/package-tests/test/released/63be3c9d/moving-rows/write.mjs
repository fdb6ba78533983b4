// Writes a broker's data after prices have risen tenfold and orders have changed their products.
// The second run commits only at its stop. Rows and results are thus in the repartition topic, and
// results of a new product wait for the other task to delete those of the old one.
import { createMessageQueue } from "@quorate/message-queue";
import { serveKafka } from "@quorate/message-queue/kafka";
import { MOVES, PRODUCTS, start } from "./program.mjs";

await using queue = await createMessageQueue({ directory: "stored/queue" });
const { address } = await serveKafka(queue, { port: 0 });
await queue.createTopic("events", { partitions: 2 });
await queue.createTopic("out", { partitions: 1 });

async function publish(factor, side) {
  const prices = PRODUCTS.map((product) => ({ product, price: product * factor }));
  const orders = MOVES.map((move) => ({ order: move.order, product: move[side] }));
  for (const value of [...prices, ...orders]) await queue.topic("events").publish({ partition: 0, value });
}

async function runUntil(callback, calls, commitEveryMs) {
  const { promise, resolve } = Promise.withResolvers();
  const run = await start(address, commitEveryMs, { [callback]: () => --calls === 0 && resolve() });
  await promise;
  await run.stop();
  await run.done;
}

await publish(1, "from");
await runUntil("onChange", MOVES.length, 100);
await publish(10, "to");
await runUntil("onRead", PRODUCTS.length + MOVES.length, 50_000);
