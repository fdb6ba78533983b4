import { createMessageQueue } from "@quorate/message-queue";
import { serveKafka } from "@quorate/message-queue/kafka";
import { expect, it } from "vitest";
import {
  boundedDisorder,
  createPipeline,
  MemorySink,
  runPipeline,
  tumbling,
} from "../../../src/index.ts";
import { kafkaSink, kafkaSource, runOnKafka } from "../../../src/connectors/kafka/index.ts";

interface Order {
  readonly shop: string;
  readonly atMs: number;
}

const SHOPS = ["north", "south", "east"];
/** The timeout catches hangs only. */
const WAIT = { timeout: 60_000, interval: 200 };

it("three keys on four Kafka partitions emit their windows", async () => {
  await using queue = await createMessageQueue();
  await queue.createTopic("orders", { partitions: 4 });
  await queue.createTopic("counts", { partitions: 1 });
  const brokers = [(await serveKafka(queue, { port: 0 })).address];
  for (let atMs = 0; atMs <= 10_000; atMs += 500) {
    for (const shop of SHOPS)
      await queue.topic("orders").publish({ key: shop, value: { shop, atMs } });
  }

  const pipeline = createPipeline();
  const orders = kafkaSource({
    brokers,
    topics: ["orders"],
    decode: ({ value }) => JSON.parse(String(value)) as Order,
  });
  pipeline
    .from(orders, { watermarks: boundedDisorder(({ atMs }) => atMs, 0) })
    .keyBy(({ shop }) => shop)
    .window(tumbling(1_000))
    .aggregate({ create: () => 0, add: (count) => count + 1, result: (count) => count })
    .to(
      kafkaSink({ brokers, topic: "counts", encode: (count) => ({ value: String(count) }) }),
      "counts",
    );
  await using application = await runOnKafka(pipeline, { brokers, application: "counter" });

  async function committed(): Promise<readonly string[]> {
    const sink = new MemorySink<string>();
    const reader = createPipeline();
    reader
      .from(
        kafkaSource({
          brokers,
          topics: ["counts"],
          decode: ({ value }) => String(value),
          until: "end",
        }),
      )
      .to(sink, "counts");
    await runPipeline(reader).done;
    return sink.committed;
  }
  await expect.poll(committed, WAIT).toEqual(Array(30).fill("2"));
  expect(application.dropped.total).toBe(0);
});
