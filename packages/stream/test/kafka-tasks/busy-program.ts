/**
 * Joins the topics `views` and `purchases` within ten minutes, as a left outer join.
 *
 * Arguments: broker, and optionally a state directory.
 */
import { boundedDisorder, createPipeline } from "@quorate/stream";
import { kafkaSink, kafkaSource, runOnKafka } from "@quorate/stream/kafka";
import { lmdbState } from "@quorate/stream/lmdb";

const [broker = "", directory] = process.argv.slice(2);
const brokers = [broker];

interface Event {
  readonly id: number;
  readonly atMs: number;
}

const pipeline = createPipeline();
const keyed = (topic: string) =>
  pipeline
    .from(
      kafkaSource({
        brokers,
        topics: [topic],
        decode: ({ value }) => JSON.parse(String(value)) as Event,
      }),
      {
        watermarks: boundedDisorder(({ atMs }) => atMs, 0),
      },
    )
    .named(topic)
    .keyBy(() => "busy");
keyed("views")
  .intervalJoin(
    keyed("purchases"),
    { fromMs: 0, toMs: 600_000, outer: "left" },
    (view, purchase) => `${view.id} ${purchase?.id}`,
  )
  .named("join")
  .to(kafkaSink({ brokers, topic: "joined", encode: (value) => ({ value }) }), "joined");

const program = await runOnKafka(pipeline, {
  brokers,
  application: "shop",
  commitEveryMs: 100,
  sessionTimeoutMs: 3_000,
  ...(directory && { state: lmdbState({ directory }) }),
});
await program.done;
