import type { Clock } from "@quorate/runtime";
import { emitWarning } from "@quorate/runtime/internal";
import type { Batch } from "../../connector.ts";
import type { KafkaClient } from "./kafka-client.ts";
import { LATEST, offsetAt, type TopicPartition } from "./offsets.ts";
import { splitName } from "./own-partitions.ts";
import { isAtEnd, type PartitionCursor } from "./partition-reader.ts";

/** How long an empty partition is awaited once another partition of its topic has records. */
const EMPTY_WAIT_MS = 5_000;
/** How long a topic without any record is awaited before a warning names it. */
const EMPTY_TOPIC_WARNING_MS = 60_000;
const CHECK_INTERVAL_MS = 1_000;
/** Partitions of a topic that one check queries. It limits the requests of a topic without records. */
const MAX_QUERIED_PARTITIONS = 4;

/**
 * Ends the splits of partitions that have never had a record, so that they do not hold the watermark
 * back. The first record reopens the split.
 *
 * A topic without any record is awaited: its first records may be a backlog, which does not reach
 * all partitions at the same moment. After a minute, the reader of its first partition warns.
 */
export class EmptyPartitions {
  readonly #client: KafkaClient;
  /** Undefined if the source reads all partitions. */
  readonly #partitions: readonly number[] | undefined;
  readonly #clock: Clock;
  readonly #topicsWithRecords = new Set<string>();
  readonly #endsAtMs = new Map<PartitionCursor, number>();
  readonly #ended = new Set<PartitionCursor>();
  readonly #warnsAtMs = new Map<string, number>();
  #checks = 0;
  #checkAtMs = -Infinity;

  constructor(client: KafkaClient, partitions: readonly number[] | undefined, clock: Clock) {
    this.#client = client;
    this.#partitions = partitions;
    this.#clock = clock;
  }

  /** Call it between fetches, when all fetched records have been yielded. */
  async *check(cursors: readonly PartitionCursor[]): AsyncGenerator<Batch<never>> {
    for (const cursor of this.#ended) if (cursor.offset > 0n) this.#reopen(cursor);
    if (this.#clock.now() < this.#checkAtMs) return;
    // `isAtEnd` holds only in a bounded read, whose reader ends the split itself.
    const unread = cursors.filter(
      (cursor) => cursor.offset === 0n && !isAtEnd(cursor) && !this.#ended.has(cursor),
    );
    for (const topic of new Set(unread.map((cursor) => cursor.topic))) await this.#query(topic);
    this.#checks++;
    const nowMs = this.#clock.now();
    this.#checkAtMs = nowMs + CHECK_INTERVAL_MS;
    for (const cursor of unread) {
      if (!this.#topicsWithRecords.has(cursor.topic)) {
        if (cursor.partition === (this.#partitions?.[0] ?? 0))
          this.#awaitTopic(cursor.topic, nowMs);
        continue;
      }
      const endsAtMs = this.#endsAtMs.get(cursor) ?? nowMs + EMPTY_WAIT_MS;
      this.#endsAtMs.set(cursor, endsAtMs);
      if (nowMs < endsAtMs) continue;
      if (await this.#hasRecords(cursor)) {
        // It has records that have not been read yet, so its split must not end.
        this.#endsAtMs.set(cursor, Infinity);
        continue;
      }
      this.#ended.add(cursor);
      const isIdle = this.#ended.size === cursors.length;
      yield { records: [], split: splitName(cursor), position: 0, isLast: true, isIdle };
    }
  }

  #awaitTopic(topic: string, nowMs: number): void {
    const warnsAtMs = this.#warnsAtMs.get(topic) ?? nowMs + EMPTY_TOPIC_WARNING_MS;
    this.#warnsAtMs.set(topic, nowMs < warnsAtMs ? warnsAtMs : Infinity);
    if (nowMs < warnsAtMs) return;
    emitWarning(
      "QUORATE_KAFKA_WATERMARK",
      `event time has waited a minute for topic ${topic}, which has never had a record, and no ` +
        "window that depends on it closes until it has one. To limit the wait, set idleAfterMs " +
        "in the watermark options",
      { topic },
    );
  }

  #reopen(cursor: PartitionCursor): void {
    this.#ended.delete(cursor);
    emitWarning(
      "QUORATE_KAFKA_WATERMARK",
      `${splitName(cursor)} got its first record after event time had stopped waiting for it, so ` +
        "records that are older than those of the other partitions may be late. To wait longer " +
        "for empty partitions, set idleAfterMs in the watermark options",
      { split: splitName(cursor) },
    );
  }

  /** Looks for records in the topic's next few partitions. */
  async #query(topic: string): Promise<void> {
    if (this.#topicsWithRecords.has(topic)) return;
    const count = this.#partitions?.length ?? (await this.#client.partitionCount(topic));
    for (let step = 0; step < Math.min(count, MAX_QUERIED_PARTITIONS); step++) {
      const at = (this.#checks * MAX_QUERIED_PARTITIONS + step) % count;
      if (!(await this.#hasRecords({ topic, partition: this.#partitions?.[at] ?? at }))) continue;
      this.#topicsWithRecords.add(topic);
      return;
    }
  }

  /** Records in open transactions count, because they are a backlog. */
  async #hasRecords(partition: TopicPartition): Promise<boolean> {
    return (await offsetAt(this.#client, partition, LATEST, false)) > 0;
  }
}
