/**
 * Counts the messages of the topic `views` by page and window, into the topic `APPLICATION-counts`.
 * Prints `reading` at the first message, and stops on SIGTERM.
 *
 * Arguments: broker, application, and the window size, grace period and commit interval in ms.
 */
import { boundedDisorder, createPipeline, tumbling } from "@quorate/stream";
import { type KafkaRecord, kafkaSink, kafkaSource, runOnKafka } from "@quorate/stream/kafka";

export interface View {
  readonly id: string;
  readonly page: string;
  readonly user: string;
  readonly atMs: number;
}

const [broker = "", application = "", windowMs, graceMs, commitEveryMs] = process.argv.slice(2);
const brokers = [broker];

let isReading = false;
function decode({ value }: KafkaRecord): View {
  if (!isReading) console.log("reading");
  isReading = true;
  return JSON.parse(String(value)) as View;
}

const pipeline = createPipeline();
pipeline
  .from(kafkaSource({ brokers, topics: ["views"], decode }), {
    watermarks: boundedDisorder(({ atMs }) => atMs, Number(graceMs)),
  })
  .map(({ page }) => page)
  .keyBy((page) => page)
  .window(tumbling(Number(windowMs)))
  .aggregate(
    { create: () => 0, add: (count: number) => count + 1, result: (count: number) => count },
    (count, { key, startMs }) => ({ key, value: `${key} ${startMs} ${count}` }),
  )
  .to(kafkaSink({ brokers, topic: `${application}-counts`, encode: (message) => message }), "out");

const program = await runOnKafka(pipeline, {
  brokers,
  application,
  commitEveryMs: Number(commitEveryMs),
});
process.once("SIGTERM", () => void program.stop());
await program.done;
