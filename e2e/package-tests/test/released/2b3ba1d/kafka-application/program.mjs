// The application that the writer interrupts and the test resumes.
import { boundedDisorder, createPipeline, tumbling } from "@quorate/stream";
import { kafkaSink, kafkaSource, runOnKafka } from "@quorate/stream/kafka";

const SUM = { create: () => 0, add: (sum, { cents }) => sum + cents, result: (sum) => sum };

export function startApplication(address, options) {
  const brokers = [address];
  const sink = (topic) => kafkaSink({ brokers, topic, encode: (value) => ({ value }) });
  const decode = ({ value, partition }) => ({ ...JSON.parse(String(value)), partition });
  const pipeline = createPipeline();
  const orders = pipeline
    .from(kafkaSource({ brokers, topics: ["orders"], decode, maxWaitMs: 100 }), {
      watermarks: boundedDisorder(({ atMs }) => atMs, 0),
    })
    .named("orders");
  orders
    .keyBy(({ district }) => district)
    .aggregate(SUM, (cents, district) => `${district}: ${cents}`)
    .named("total")
    .to(sink("totals"), "totals");
  // This operator has no name, so its state is stored under a generated ID.
  orders
    .keyBy(({ district }) => district)
    .window(tumbling(1_000))
    .aggregate(SUM, (cents, { key, startMs }) => `${key} from ${startMs}: ${cents}`)
    .to(sink("windows"), "windows");
  // One key has separate state in each partition.
  orders
    .keyBy(() => 0)
    .reduce((sum, order) => ({ ...order, cents: sum.cents + order.cents }))
    .named("subtotal")
    .map(({ partition, cents }) => `partition ${partition}: ${cents}`)
    .to(sink("subtotals"), "subtotals");
  return runOnKafka(pipeline, {
    brokers,
    application: "revenue",
    perPartition: ["subtotal"],
    commitEveryMs: 100,
    ...options,
  });
}

/** Publishes `[district, atMs, cents]` rows. They have no message keys that imply the partition. */
export async function publishOrders(queue, partition, ...rows) {
  for (const [district, atMs, cents] of rows) {
    const value = { district, atMs, cents };
    const outcome = await queue.topic("orders").publish({ partition, value });
    if (outcome.kind !== "committed") throw new Error(`publishing an order: ${outcome.kind}`);
  }
}
