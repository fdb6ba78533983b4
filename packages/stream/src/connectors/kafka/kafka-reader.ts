import { type Clock, pause, systemClock } from "@quorate/runtime";
import { isPromiseLike } from "../../base/is-promise-like.ts";
import type { RecordLocation } from "../../base/record-location.ts";
import type { Batch } from "../../core/sources/batch.ts";
import type { SourceContext } from "../../graph/connector.ts";
import { decodeAll, InvalidRecords } from "../shared/decoding.ts";
import { BacklogReports, backlogs } from "./backlog-reports.ts";
import { KafkaClient } from "./kafka-client.ts";
import { type KafkaRecord, recordsOf } from "./kafka-record.ts";
import type { BrokerAddress } from "./kafka-options.ts";
import type { KafkaSourceOptions } from "./kafka-source.ts";
import { commitOffsets, type TopicPartition } from "./offsets.ts";
import { type OwnPartitions, splitName } from "./own-partitions.ts";
import {
  type CaughtUp,
  type Fetched,
  isAtEnd,
  type PartitionCursor,
  PartitionReader,
} from "./partition-reader.ts";

/** Maximum bytes of a fetch response. At most two per broker are in memory. */
const MAX_RESPONSE_BYTES = 2 ** 23;

/** A source that is ahead of another pauses only between batches. */
const BATCH_RECORDS = 1_024;
/** An asynchronous `decode` ends its batch after this time, so that results and checkpoints continue. */
const BATCH_DECODE_MS = 100;

/** Reads the partitions of one subtask, including those that are added while it runs. */
export class KafkaReader<T> implements AsyncIterable<Batch<T>> {
  readonly #options: KafkaSourceOptions<T | PromiseLike<T>, BrokerAddress>;
  readonly #id: string;
  readonly #signal: AbortSignal;
  readonly #onAbort = (): void => void this.#close();
  readonly #client: KafkaClient;
  readonly #partitions: OwnPartitions;
  #cursors: readonly PartitionCursor[];
  readonly #clock: Clock;
  readonly #reportsBacklogs: boolean;
  readonly #followsClock: boolean;
  readonly #invalid: InvalidRecords<KafkaRecord>;
  /** Whether `decode` has returned a promise. */
  #isAsync = false;
  /** A second client, so that offset commits do not queue behind a long poll. */
  #commitClient: KafkaClient | undefined;

  constructor(
    options: KafkaSourceOptions<T | PromiseLike<T>, BrokerAddress>,
    context: SourceContext,
    client: KafkaClient,
    partitions: OwnPartitions,
    cursors: readonly PartitionCursor[],
    clock: Clock = systemClock,
  ) {
    this.#options = options;
    this.#id = context.id;
    this.#signal = context.signal;
    this.#client = client;
    this.#signal.addEventListener("abort", this.#onAbort);
    this.#partitions = partitions;
    this.#cursors = cursors;
    this.#clock = clock;
    this.#reportsBacklogs = context.hasIdleTimeout === true || context.isTable === true;
    this.#followsClock = context.followsClock === true;
    this.#invalid = new InvalidRecords(options.onInvalid);
  }

  /** Unlike a generator's, this iterator's `return` cleans up even before the first `next`. */
  [Symbol.asyncIterator](): AsyncIterator<Batch<T>, void> {
    const batches = this.#batches();
    return {
      next: () => batches.next(),
      return: async () => {
        await this.#close();
        return { done: true, value: undefined };
      },
    };
  }

  async checkpointed(positions: ReadonlyMap<string, unknown>): Promise<void> {
    const { group } = this.#options;
    if (!group) return;
    this.#commitClient ??= new KafkaClient(this.#options, this.#clock);
    const offsets = new Map<TopicPartition, number>();
    for (const cursor of this.#cursors) {
      const position = positions.get(splitName(cursor));
      if (position !== undefined) offsets.set(cursor, position as number);
    }
    await commitOffsets(this.#commitClient, group, offsets);
  }

  async *#batches(): AsyncGenerator<Batch<T>, void> {
    try {
      yield* this.#partitionCounts();
      yield* announcements(this.#cursors, this.#reportsBacklogs);
      yield* this.#read();
    } catch (error) {
      if (!this.#client.isClosed) throw error;
    } finally {
      await this.#close();
    }
  }

  /**
   * Yields one empty split per topic, whose position is the topic's initial number of partitions.
   * After a restart, `from: "latest"` uses it to recognize added partitions. A subtask without
   * partitions uses it to report that it is idle.
   */
  *#partitionCounts(): Generator<Batch<T>> {
    if (!this.#discoversPartitions) return;
    const isIdle = this.#cursors.length === 0;
    if (this.#options.from !== "latest" && !isIdle) return;
    for (const [split, position] of this.#partitions.initialCounts) {
      yield { records: [], split, position, isLast: true, isIdle };
    }
  }

  get #discoversPartitions(): boolean {
    const { until = "never", partitions, discoverEveryMs } = this.#options;
    return until === "never" && !partitions && discoverEveryMs !== Infinity;
  }

  async *#read(): AsyncGenerator<Batch<T>, void> {
    const {
      maxWaitMs = 500,
      maxPartitionBytes = 2 ** 20,
      discoverEveryMs = 60_000,
    } = this.#options;
    const { afterLoss = "fail", isolation } = this.#options;
    const isReadCommitted = isolation !== "uncommitted";
    const limits = {
      maxWaitMs,
      maxPartitionBytes,
      maxResponseBytes: MAX_RESPONSE_BYTES,
      isReadCommitted,
      afterLoss,
    };
    const clock = this.#followsClock ? this.#clock : undefined;
    const reader = new PartitionReader(this.#client, this.#cursors, { ...limits, clock });
    const reports = this.#reportsBacklogs ? new BacklogReports(reader) : undefined;
    const nextDiscoveryMs = (): number =>
      this.#discoversPartitions ? this.#clock.now() + discoverEveryMs : Infinity;
    let discoverAtMs = nextDiscoveryMs();
    while (!this.#client.isClosed) {
      const fetched = await reader.next();
      if (reports && fetched) yield* reports.before(fetched, this.#cursors);
      const unread = new Set(fetched);
      for (const one of fetched ?? []) yield* this.#batchesOf(one, unread);
      yield* caughtUpReports(reader.caughtUp);
      if (!fetched) {
        if (!this.#discoversPartitions) return;
        await pause(this.#clock, discoverAtMs - this.#clock.now(), [this.#signal]);
      }
      if (this.#clock.now() < discoverAtMs || this.#signal.aborted) continue;
      const found = await this.#partitions.discover();
      this.#cursors = [...this.#cursors, ...found];
      yield* announcements(found, this.#reportsBacklogs);
      reader.add(found);
      discoverAtMs = nextDiscoveryMs();
    }
  }

  async #close(): Promise<void> {
    this.#signal.removeEventListener("abort", this.#onAbort);
    await this.#client.close();
    await this.#commitClient?.close();
  }

  /** @param unread The partitions of this fetch for which no batch has been yielded. */
  async *#batchesOf(fetched: Fetched, unread: Set<Fetched>): AsyncGenerator<Batch<T>> {
    const { cursor } = fetched;
    const { endOffset = Infinity } = cursor;
    const split = splitName(cursor);
    const nextOffset = Math.min(Number(fetched.nextOffset), endOffset);
    const raws = recordsBefore(fetched, endOffset);
    let { dropped } = fetched;
    const { topicId: storeId } = fetched;
    let next = raws.next();
    function* take(isDue: () => boolean): Generator<KafkaRecord> {
      for (let count = 1; !next.done; count++) {
        const { value } = next;
        next = raws.next();
        yield value;
        if (count === BATCH_RECORDS || isDue()) return;
      }
    }
    const offsetAfter = (): number => (next.done ? nextOffset : next.value.offset);
    do {
      const endMs = this.#clock.now() + BATCH_DECODE_MS;
      const some = take(() => this.#isAsync && this.#clock.now() >= endMs);
      const decoding = this.#decode(split, some, offsetAfter);
      if (this.#isAsync) {
        decoding.catch(() => {}); // It is awaited below, unless the reader is closed first.
        // Decoding may be slow. The partitions that wait for it must not become idle.
        yield* backlogs(unread);
        unread.clear();
      }
      unread.delete(fetched);
      for (const batch of await decoding) {
        const position = batch.position as number;
        const hasMore = position < endOffset && (position < nextOffset || fetched.hasMore === true);
        yield {
          ...batch,
          isLast: position >= endOffset,
          hasMore,
          ...(dropped && { dropped, storeId }),
        };
        dropped = undefined;
      }
    } while (!next.done);
  }

  /**
   * Decodes records into batches that end wherever records were invalid. The run counts `dropped`
   * at the end of a batch, so a checkpoint inside one would pass invalid records uncounted.
   */
  async #decode(
    split: string,
    raws: Iterable<KafkaRecord>,
    offsetAfter: () => number,
  ): Promise<Batch<T>[]> {
    const { decode, skipTombstones } = this.#options;
    const { onInvalid } = this.#invalid;
    const offsets: number[] = [];
    /** The number of invalid records before a record, by its index. */
    const gaps = new Map<number, number>();
    const decodeOne = (record: KafkaRecord): T | PromiseLike<T> => {
      offsets.push(record.offset);
      const value = decode(record);
      this.#isAsync ||= isPromiseLike(value);
      return value;
    };
    const skip: typeof onInvalid =
      onInvalid &&
      ((error, record) => {
        offsets.pop();
        gaps.set(offsets.length, (gaps.get(offsets.length) ?? 0) + 1);
        onInvalid(error, record);
      });
    const placeOf = (record: KafkaRecord): string => `${split} at offset ${record.offset}`;
    const locate = ({ offset }: KafkaRecord): RecordLocation => ({
      source: this.#id,
      split,
      position: offset,
      index: 0,
    });
    const wanted = skipTombstones ? withoutTombstones(raws) : raws;
    const records = await decodeAll(wanted, decodeOne, placeOf, locate, skip);
    const { reason } = (await this.#invalid.take()) ?? {};
    return [...new Set([...gaps.keys(), records.length])].map((end, at, ends) => {
      const start = ends[at - 1] ?? 0;
      const invalid = gaps.get(end);
      return {
        records: records.slice(start, end),
        split,
        position: offsets[end] ?? offsetAfter(),
        positionBefore: (index) => offsets[start + index],
        ...(invalid !== undefined && { dropped: { invalid, reason } }),
      };
    });
  }
}

/** Yields an empty batch per partition, so that each counts for the watermark from the start. */
function* announcements(
  cursors: readonly PartitionCursor[],
  hasMore: boolean,
): Generator<Batch<never>> {
  for (const cursor of cursors) {
    const position = Number(cursor.offset);
    const isLast = isAtEnd(cursor);
    yield {
      records: [],
      split: splitName(cursor),
      position,
      storeId: cursor.topicId,
      isLast,
      ...(hasMore && !isLast && { hasMore }),
    };
  }
}

function* caughtUpReports(partitions: readonly CaughtUp[]): Generator<Batch<never>> {
  for (const { cursor, atMs: caughtUpAtMs } of partitions) {
    if (isAtEnd(cursor)) continue;
    yield { records: [], split: splitName(cursor), position: Number(cursor.offset), caughtUpAtMs };
  }
}

function* withoutTombstones(records: Iterable<KafkaRecord>): Generator<KafkaRecord> {
  for (const record of records) if (record.value !== null) yield record;
}

function* recordsBefore(
  { cursor, batches, fromOffset }: Fetched,
  endOffset: number,
): Generator<KafkaRecord> {
  for (const batch of batches) {
    for (const record of recordsOf(cursor, batch, fromOffset)) {
      if (record.offset < endOffset) yield record;
    }
  }
}
