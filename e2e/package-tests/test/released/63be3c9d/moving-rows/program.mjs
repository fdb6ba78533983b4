// The application that the writer stops and the test resumes. Its records are `LABEL: NUMBER`.
import { boundedDisorder, createPipeline } from "@quorate/stream";
import { kafkaSink, kafkaSource, runOnKafka } from "@quorate/stream/kafka";

export const PRODUCTS = [1, 2, 3, 4];
/** Three orders for each pair of products, so that every placement on two tasks occurs. */
export const MOVES = PRODUCTS.flatMap((from) =>
  PRODUCTS.flatMap((to) => ["a", "b", "c"].map((copy) => ({ order: `${from}${to}${copy}`, from, to }))),
);

/** Writes each change of an order's price. A product's timestamp is its price, and an order's is 0. */
export function start(address, commitEveryMs, { onRead, onChange } = {}) {
  const brokers = [address];
  const decode = ({ value }) => JSON.parse(String(value));
  const pipeline = createPipeline();
  const events = pipeline
    .from(kafkaSource({ brokers, topics: ["events"], decode, maxWaitMs: 100 }), {
      watermarks: boundedDisorder(({ price = 0 }) => price, 1_000),
    })
    .named("events")
    .map((event) => (onRead?.(), event));
  const having = (field) => events.filter((event) => field in event).keyBy(({ product }) => product);
  having("order")
    .tableJoin(having("price"), (_, { price }) => price, {
      left: { idOf: ({ order }) => order },
      right: { idOf: ({ product }) => product },
    })
    .named("prices")
    .keyBy(({ leftId }) => leftId)
    .process((context) => ({
      onRecord({ leftId, before = 0, after = 0 }, timestampMs) {
        context.emit(`${leftId}: ${after - before}`);
        if (!(timestampMs >= after)) context.emit(`${leftId} is older than its price: ${timestampMs}`);
        onChange?.();
      },
    }))
    .named("changes")
    .to(kafkaSink({ brokers, topic: "out", encode: (value) => ({ value }) }), "out");
  return runOnKafka(pipeline, { brokers, application: "shop", commitEveryMs });
}
