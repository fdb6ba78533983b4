import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Consumer, type Message, MessagesStreamModes, Producer } from "@platformatic/kafka";
import type { Sample } from "@quorate/bench";
import { kafkaSink, kafkaSource } from "../../src/kafka.ts";
import {
  createPipeline,
  fileCheckpoints,
  fromArray,
  type Pipeline,
  runPipeline,
  type Sink,
} from "../../src/index.ts";
import type { Broker } from "../../test/connectors/kafka/broker.ts";

const PARTITIONS = 4;
const VALUE_BYTES = 100;
/** Number of records per request or source batch. */
const BATCH_RECORDS = 1_000;
const CHECKPOINT_MS = 1_000;

/** Writes and reads 100-byte values, using topics with four partitions. */
export class KafkaWork {
  readonly #broker: Broker;
  readonly #values: readonly string[];
  #runs = 0;

  private constructor(broker: Broker, values: readonly string[]) {
    this.#broker = broker;
    this.#values = values;
  }

  /** Creates the workload and a topic that contains all its values. */
  static async create(broker: Broker, messages: number): Promise<KafkaWork> {
    const values = Array.from({ length: messages }, (_, at) => `${at} `.padEnd(VALUE_BYTES, "abc"));
    const work = new KafkaWork(broker, values);
    await broker.createTopic("in", PARTITIONS);
    await work.#send("in");
    return work;
  }

  /** Reads the topic into a counting sink. */
  async read(): Promise<Sample> {
    let count = 0;
    const counting: Sink<string> = {
      recover: () => {},
      open: () => ({
        write: (records) => void (count += records.length),
        prepare: () => undefined,
        commit: () => {},
      }),
    };
    const pipeline = createPipeline();
    const source = kafkaSource({
      brokers: [this.#broker.address],
      topics: ["in"],
      until: "end" as const,
      decode: ({ value }) => String(value),
    });
    pipeline.from(source).to(counting, "counting");
    const sample = await this.#measure(() => runWithCheckpoints(pipeline));
    if (count !== this.#values.length)
      throw new Error(`read ${count} of ${this.#values.length} messages`);
    return sample;
  }

  readWithClient(): Promise<Sample> {
    return this.#measure(async () => {
      const consumer = new Consumer({
        clientId: "bench",
        bootstrapBrokers: [this.#broker.address],
        groupId: `bench-${this.#runs++}`,
        autocommit: false,
        maxWaitTime: 500,
        deserializers: { value: (value) => String(value) },
      });
      const stream = await consumer.consume({ topics: ["in"], mode: MessagesStreamModes.EARLIEST });
      let remaining = this.#values.length;
      for await (const message of stream as AsyncIterable<Message<Buffer, string>>) {
        if (message.value.length > 0 && --remaining === 0) break;
      }
      await stream.close();
      await consumer.close();
    });
  }

  async write(): Promise<Sample> {
    const topic = await this.#newTopic();
    const pipeline = createPipeline();
    const sink = kafkaSink<string>({
      brokers: [this.#broker.address],
      topic,
      transactionalIdPrefix: topic,
      encode: (value) => ({ value }),
    });
    pipeline.from(fromArray(this.#values, { batchSize: BATCH_RECORDS })).to(sink, "out");
    return this.#measure(() => runWithCheckpoints(pipeline));
  }

  /** Commits one transaction per second, like the sink. */
  async writeWithClient(): Promise<Sample> {
    const topic = await this.#newTopic();
    return this.#measure(() => this.#send(topic));
  }

  async #send(topic: string): Promise<void> {
    const producer = new Producer({
      clientId: "bench",
      bootstrapBrokers: [this.#broker.address],
      idempotent: true,
      transactionalId: `bench-${this.#runs++}`,
      serializers: { value: (value?: string) => Buffer.from(value ?? "") },
    });
    for (let at = 0; at < this.#values.length;) {
      const transaction = await producer.beginTransaction();
      const endsAtMs = performance.now() + CHECKPOINT_MS;
      for (; at < this.#values.length && performance.now() < endsAtMs; at += BATCH_RECORDS) {
        const messages = this.#values
          .slice(at, at + BATCH_RECORDS)
          .map((value, number) => ({ topic, value, partition: number % PARTITIONS }));
        await transaction.send({ messages });
      }
      await transaction.commit();
    }
    await producer.close();
  }

  async #newTopic(): Promise<string> {
    const topic = `out-${this.#runs++}`;
    await this.#broker.createTopic(topic, PARTITIONS);
    return topic;
  }

  /** Returns thousands of records per second of CPU time. */
  async #measure(work: () => Promise<void>): Promise<Sample> {
    const before = process.cpuUsage();
    await work();
    const { user, system } = process.cpuUsage(before);
    return { value: (this.#values.length * 1_000) / (user + system) };
  }
}

async function runWithCheckpoints(pipeline: Pipeline): Promise<void> {
  const directory = await mkdtemp(join(tmpdir(), "quorate-stream-kafka-"));
  await runPipeline(pipeline, {
    checkpoints: fileCheckpoints({ directory }),
    checkpointIntervalMs: CHECKPOINT_MS,
  }).done;
  await rm(directory, { recursive: true });
}
