// The pipeline that the writer stops and the test resumes. Its records are `LABEL: NUMBER`.
import { createPipeline } from "@quorate/stream";
import { kafkaSink, kafkaSource, runOnKafka } from "@quorate/stream/kafka";

export async function publish(queue, events) {
  for (const value of events) await queue.topic("events").publish({ value });
}

export function start(address, options = {}, onRead = () => {}) {
  const brokers = [address];
  const decode = ({ value }) => JSON.parse(String(value));
  const pipeline = createPipeline();
  const events = pipeline
    .from(kafkaSource({ brokers, topics: ["events"], decode, maxWaitMs: 100 }))
    .named("events")
    .map((event) => (onRead(), event));
  const having = (field) => events.filter((event) => field in event);
  const sizes = having("visitors")
    .keyBy(() => "home")
    .connect(having("rules").broadcast())
    .process((context, allRules) => {
      const seen = context.state.value("seen");
      return {
        onRecord({ visitors }) {
          seen.set(new Set([...(seen.get() ?? []), ...visitors]));
          context.emit(`visitors: ${seen.get().size}`);
          context.emit(`rules: ${allRules.size}`);
        },
        onBroadcast: ({ rules }, _, state) => rules.forEach((rule) => state.set(rule, true)),
      };
    })
    .named("sizes");
  const prices = having("order")
    .keyBy(({ of }) => of)
    .tableJoin(
      having("product").keyBy(({ product }) => product),
      (_, { price }) => price,
      {
        left: { idOf: ({ order }) => order },
        right: { idOf: ({ product }) => product, isDeleted: ({ price }) => !price },
      },
    )
    .named("prices")
    .map(({ leftId, before = 0, after = 0 }) => `order ${leftId}: ${after - before}`);
  sizes.union(prices).to(kafkaSink({ brokers, topic: "out", encode: (value) => ({ value }) }), "out");
  return runOnKafka(pipeline, { brokers, application: "shop", commitEveryMs: 100, ...options });
}
