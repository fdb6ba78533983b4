/**
 * Counts events by key and by key and second of event time, and then the keys in each second.
 * Prints `partitions 0,2` when its assignment changes, and stops on SIGTERM.
 *
 * Arguments: broker, application name, commit interval in ms, and optionally a state directory.
 */
import { boundedDisorder, createPipeline, tumbling } from "@quorate/stream";
import { kafkaSink, kafkaSource, runOnKafka } from "@quorate/stream/kafka";
import { lmdbState } from "@quorate/stream/lmdb";

const [broker = "", application = "", commitEveryMs = "", directory] = process.argv.slice(2);
const brokers = [broker];

interface Event {
  readonly key: string;
  readonly atMs: number;
}

const pipeline = createPipeline();
const keyed = pipeline
  .from(
    kafkaSource<Event>({
      brokers,
      topics: ["events"],
      decode: ({ value }) => JSON.parse(String(value)) as Event,
    }),
    { watermarks: boundedDisorder(({ atMs }) => atMs, 0) },
  )
  .named("events")
  .keyBy(({ key }) => key);
const count = { create: () => 0, add: (sum: number) => sum + 1, result: (sum: number) => sum };
keyed
  .aggregate(count, (sum, key) => ({ key, value: `${key} ${sum}` }))
  .named("counts")
  .to(kafkaSink({ brokers, topic: "counts", encode: (message) => message }), "to counts");
const bySecond = keyed
  .window(tumbling(1_000))
  .aggregate(
    { ...count, merge: (one: number, other: number) => one + other },
    (sum, { key, startMs }) => ({ key, startMs, value: `${key} in ${startMs / 1_000}: ${sum}` }),
  )
  .named("by second");
bySecond.to(kafkaSink({ brokers, topic: "windows", encode: (message) => message }), "to windows");
bySecond
  .keyBy(({ startMs }) => startMs / 1_000)
  .window(tumbling(1_000))
  .aggregate(count, (sum, { key }) => ({ value: `${key}: ${sum}` }))
  .named("keys by second")
  .to(kafkaSink({ brokers, topic: "totals", encode: (message) => message }), "to totals");

const program = await runOnKafka(pipeline, {
  brokers,
  application,
  commitEveryMs: Number(commitEveryMs),
  sessionTimeoutMs: 1_500,
  ...(directory && { state: lmdbState({ directory, maxRowsInMemory: 3 }) }),
});
let printed = "";
const printing = setInterval(() => {
  const text = program.partitions.toSorted((a, b) => a - b).join(",");
  if (text !== printed) console.log(`partitions ${text}`);
  printed = text;
}, 20);
process.once("SIGTERM", () => void program.stop());
await program.done;
clearInterval(printing);
