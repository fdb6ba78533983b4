// The application that the writer stops and the test resumes.
import { boundedDisorder, createPipeline, tumbling } from "@quorate/stream";
import { kafkaSink, kafkaSource, runOnKafka } from "@quorate/stream/kafka";

export const DISTRICTS = ["north", "east", "south", "west"];

export function startApplication(address, commitEveryMs, onRead = () => {}) {
  const brokers = [address];
  const decode = ({ value }) => JSON.parse(String(value));
  const pipeline = createPipeline();
  pipeline
    .from(kafkaSource({ brokers, topics: ["orders"], decode, maxWaitMs: 100 }), {
      watermarks: boundedDisorder(({ atMs }) => atMs, 0),
    })
    .map((order) => (onRead(), order))
    .keyBy(({ district }) => district)
    .window(tumbling(1_000))
    .aggregate(
      { create: () => 0, add: (count) => count + 1, result: (count) => count },
      (count, { key, startMs }) => `${key} from ${startMs}: ${count}`,
    )
    .to(kafkaSink({ brokers, topic: "windows", encode: (value) => ({ value }) }), "windows");
  return runOnKafka(pipeline, { brokers, application: "counts", commitEveryMs });
}

/** Publishes one order of each district to both partitions. */
export async function publishOrders(queue, atMs) {
  for (const partition of [0, 1]) {
    for (const district of DISTRICTS) {
      await queue.topic("orders").publish({ partition, value: { district, atMs } });
    }
  }
}
