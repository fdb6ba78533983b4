import { createPipeline, fileCheckpoints, noRestart, runPipeline } from "@quorate/stream";
import { kafkaSink, kafkaSource, runOnKafka } from "@quorate/stream/kafka";
import { postgresSink } from "@quorate/stream/postgres";

export const TOPICS = ["words", "copies", "application-copies"];

function wordsOf(pipeline, address, until) {
  const decode = ({ value }) => String(value);
  return pipeline.from(kafkaSource({ brokers: [address], topics: ["words"], until, decode })).named("words");
}

/** Copies the topic `words` to the topic `copies`, or to the table `words` if there is a pool. */
export async function copyWords(root, address, pool) {
  const encode = (value) => ({ value });
  const sink = pool
    ? postgresSink(pool, { write: (client, words) => client.query("INSERT INTO words SELECT unnest($1::text[])", [words]) })
    : kafkaSink({ brokers: [address], topic: "copies", encode, transactionalIdPrefix: "copies" });
  const pipeline = createPipeline();
  wordsOf(pipeline, address, "end").to(sink, "output");
  const name = pool ? "postgres" : "kafka";
  // The archive is extracted to a different path each time.
  const checkpoints = Object.assign(fileCheckpoints({ directory: `${root}/${name}` }), { location: `/srv/${name}` });
  await runPipeline(pipeline, { checkpoints, restart: noRestart }).done;
}

export function startApplication(address) {
  const sink = kafkaSink({ brokers: [address], topic: "application-copies", encode: (value) => ({ value }) });
  const pipeline = createPipeline();
  wordsOf(pipeline, address, "never").to(sink, "output");
  return runOnKafka(pipeline, { brokers: [address], application: "application", commitEveryMs: 100 });
}
