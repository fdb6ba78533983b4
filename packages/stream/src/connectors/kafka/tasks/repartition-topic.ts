import { deleteRecordsV2 } from "@platformatic/kafka";
import { type Clock, emitWarning } from "@quorate/runtime";
import type { Sink, Source, SourceContext, SourceReader } from "../../../connector.ts";
import type { KafkaClient } from "../kafka-client.ts";
import { isRetriable, kafkaError } from "../kafka-errors.ts";
import type { BrokerAddress, KafkaOptions } from "../kafka-options.ts";
import type { KafkaRecord } from "../kafka-record.ts";
import { KafkaSource } from "../kafka-source.ts";
import { splitName } from "../own-partitions.ts";
import type { OutgoingRecord } from "../producer.ts";
import type { Received, Sent } from "./repartition.ts";
import { eventsOf, type MessagePosition, messagesOf } from "./repartition-messages.ts";
import type { TaskLink } from "./repartitioned-graph.ts";

/** Twice a source's default, so that the topic is read faster than it is written. */
const FETCH_BYTES = 2 ** 21;
const DELETE_EVERY_MS = 30_000;

export interface RepartitionTopicOptions {
  readonly connection: KafkaOptions<BrokerAddress>;
  readonly client: KafkaClient;
  readonly topic: string;
  readonly task: number;
  readonly tasks: number;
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
  readonly #options: RepartitionTopicOptions;
  readonly #split: string;
  #deleteAtMs = 0;

  constructor(options: RepartitionTopicOptions) {
    this.task = options.task;
    this.tasks = options.tasks;
    this.#options = options;
    this.#split = splitName({ topic: options.topic, partition: options.task });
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
      async *[Symbol.asyncIterator]() {
        for await (const batch of reader) yield eventsOf(batch, start);
      },
      checkpointed: (stored) => this.#deleteBefore(stored.get(this.#split) as MessagePosition),
    };
  }

  /** The topic has no retention limit, because a task may be down for any length of time. */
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
      emitWarning("QUORATE_KAFKA_DELETE", message);
    }
  }
}

/** A sink without transactions of its own. */
export function writeOnly<T>(write: (records: readonly T[]) => Promise<void>): Sink<T> {
  return { recover: () => {}, open: () => ({ write, prepare: () => undefined, commit: () => {} }) };
}
