import type { Batch, Sink, Source } from "../../../src/index.ts";
import { type KafkaRecord, kafkaSink, kafkaSource } from "../../../src/kafka.ts";

const context = { id: "source", subtask: 0, subtasks: 1 };

/** A source of strings that stops at the end of the topic. */
export function textsOf(
  broker: string,
  topic: string,
  isolation: "committed" | "uncommitted" = "committed",
): Source<string> {
  const decode = ({ value }: KafkaRecord): string => String(value);
  return kafkaSource({ brokers: [broker], topics: [topic], decode, until: "end", isolation });
}

/** Reads all batches from `positions` to the end of the source. */
export async function batchesOf<T>(
  source: Source<T>,
  positions: ReadonlyMap<string, unknown> = new Map(),
): Promise<readonly Batch<T>[]> {
  const { signal } = new AbortController();
  const batches: Batch<T>[] = [];
  for await (const batch of await source.open({ ...context, positions, signal }))
    batches.push(batch);
  return batches;
}

/** Returns the records of a topic, by default the committed ones. */
export async function contentOf(
  broker: string,
  topic: string,
  isolation?: "committed" | "uncommitted",
): Promise<readonly string[]> {
  const batches = await batchesOf(textsOf(broker, topic, isolation));
  return batches.flatMap(({ records }) => records);
}

/** Writes strings to one partition, without a transaction. */
export async function fill(
  broker: string,
  topic: string,
  texts: readonly string[],
  partition = 0,
): Promise<void> {
  const writer = await plainSink(broker, topic, partition).open(context);
  await writer.write(texts);
  await writer.close?.();
}

function plainSink(broker: string, topic: string, partition: number): Sink<string> {
  return kafkaSink<string>({ brokers: [broker], topic, encode: (value) => ({ value, partition }) });
}
