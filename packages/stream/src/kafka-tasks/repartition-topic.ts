import { once } from "node:events";
import { deleteRecordsV2 } from "@platformatic/kafka/apis";
import type { Clock } from "@quorate/runtime";
import { emitWarning } from "@quorate/runtime/internal";
import type { Batch } from "../core/sources/batch.ts";
import type { Sink, Source, SourceContext, SourceReader } from "../graph/connector.ts";
import { v8Codec } from "../checkpoint/v8-codec.ts";
import type { KafkaClient } from "../connectors/kafka/kafka-client.ts";
import { isRetriable, kafkaError } from "../connectors/kafka/kafka-errors.ts";
import type { BrokerAddress, KafkaOptions } from "../connectors/kafka/kafka-options.ts";
import type { KafkaRecord } from "../connectors/kafka/kafka-record.ts";
import { KafkaSource } from "../connectors/kafka/kafka-source.ts";
import { splitName } from "../connectors/kafka/own-partitions.ts";
import type { OutgoingRecord } from "../connectors/kafka/produce-api.ts";
import type { Received, Sent } from "./repartition.ts";
import { eventsOf, type MessagePosition, messagesOf } from "./repartition-messages.ts";
import { operatorOf, type TaskLink } from "./repartitioned-graph.ts";
import { type Limits, TaskAlignment } from "./task-alignment.ts";

/** Twice a source's default, so that the topic is read faster than it is written. */
const FETCH_BYTES = 2 ** 21;
const DELETE_EVERY_MS = 30_000;
/** The key of a `TaskAlignment` report, before the writer's number. */
const LIMITS = "limits/";

export interface RepartitionTopicOptions {
  readonly connection: KafkaOptions<BrokerAddress>;
  readonly client: KafkaClient;
  readonly topic: string;
  readonly task: number;
  readonly tasks: number;
  /** Whether the program has this edge, or may discard its records. */
  readonly accepts: (edge: string) => boolean;
  /** Writes in the task's transaction. */
  readonly send: (records: readonly OutgoingRecord[]) => Promise<void>;
  readonly clock: Clock;
}

/** Carries the events of all edges between tasks. Each task reads the partition with its number. */
export class RepartitionTopic implements TaskLink {
  readonly task: number;
  readonly tasks: number;
  readonly source: Source<Received> = { open: (context) => this.#open(context) };
  readonly sink: Sink<Sent> = writeOnly((events) => {
    const { topic, send } = this.#options;
    return send(messagesOf(events).map((message) => ({ ...message, topic })));
  });
  readonly alignment: TaskAlignment;
  readonly #options: RepartitionTopicOptions;
  readonly #split: string;
  #deleteAtMs = 0;

  constructor(options: RepartitionTopicOptions) {
    this.task = options.task;
    this.tasks = options.tasks;
    this.alignment = new TaskAlignment(options.tasks);
    this.#options = options;
    this.#split = splitName({ topic: options.topic, partition: options.task });
  }

  /** Tells the other tasks how far they may read. Call it before each commit. */
  async sendLimits(): Promise<void> {
    const { topic, task, tasks, send } = this.#options;
    const limits = this.alignment.report();
    if (!limits) return;
    const record = {
      topic,
      key: Buffer.from(LIMITS + task),
      value: Buffer.from(v8Codec.encode(limits)),
    };
    const records = Array.from({ length: tasks }, (_, partition) => ({ ...record, partition }));
    await send(records.filter(({ partition }) => partition !== task));
  }

  async #open(context: SourceContext): Promise<SourceReader<Received>> {
    const { connection, topic, task, clock } = this.#options;
    const start = context.positions.get(this.#split) as MessagePosition | undefined;
    const decode = (record: KafkaRecord): KafkaRecord => record;
    const options = { topics: [topic], partitions: [task], decode, maxPartitionBytes: FETCH_BYTES };
    const positions = new Map(start && [[this.#split, start.offset]]);
    const source = new KafkaSource({ ...connection, ...options }, clock);
    const reader = await source.open({ ...context, positions });
    return {
      [Symbol.asyncIterator]: () => this.#events(reader, start, context.signal),
      checkpointed: (stored) => this.#deleteBefore(stored.get(this.#split) as MessagePosition),
    };
  }

  /** Stops before the records of an unknown operator, which another version of the program has. */
  async *#events(
    reader: SourceReader<KafkaRecord>,
    start: MessagePosition | undefined,
    signal: AbortSignal,
  ): AsyncGenerator<Batch<Received>, void> {
    const { accepts, task } = this.#options;
    for await (const messages of reader) {
      for (const { key, value } of messages.records) {
        if (!key?.toString().startsWith(LIMITS)) continue;
        const writer = Number(key.toString().slice(LIMITS.length));
        this.alignment.receive(writer, v8Codec.decode(value as Buffer) as Limits);
      }
      const batch = eventsOf(messages, start);
      const unknown = batch.records.find((event) => "value" in event && !accepts(event.edge));
      if (!unknown) {
        yield batch;
        continue;
      }
      const message =
        `partition ${task} has records for operator ${operatorOf(unknown.edge)}, which is not in ` +
        "this pipeline. It waits for a version that has the operator, or lists it in allowDropped";
      emitWarning("QUORATE_KAFKA_VERSION", message, { partition: task });
      if (!signal.aborted) await once(signal, "abort");
      return;
    }
  }

  /**
   * Deletes the records that a commit has passed. The brokers never do: the topic has no retention
   * limit, because a task may be down for any length of time.
   */
  async #deleteBefore(position: MessagePosition | undefined): Promise<void> {
    const { client, topic, task, clock } = this.#options;
    if (!position || clock.now() < this.#deleteAtMs) return;
    this.#deleteAtMs = clock.now() + DELETE_EVERY_MS;
    const partitions = [{ partitionIndex: task, offset: BigInt(position.offset) }];
    try {
      const connection = await client.connectionTo(await client.leaderOf(topic, task));
      // With a timeout of 0, the leader does not wait for its followers to delete too.
      await deleteRecordsV2.api.async(connection, [{ name: topic, partitions }], 0);
    } catch (error) {
      if (isRetriable(error)) return;
      this.#deleteAtMs = Infinity;
      const { message } = kafkaError(`delete the processed records of ${this.#split}`, error);
      emitWarning("QUORATE_KAFKA_DELETE", message, { split: this.#split, err: error });
    }
  }
}

/** A sink without transactions of its own. */
export function writeOnly<T>(write: (records: readonly T[]) => Promise<void>): Sink<T> {
  return { recover: () => {}, open: () => ({ write, prepare: () => undefined, commit: () => {} }) };
}
