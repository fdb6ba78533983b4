import { ResponseError } from "@platformatic/kafka";
import type { Clock } from "@quorate/runtime";
import { emitWarning } from "@quorate/runtime/internal";
import { StreamError } from "../../base/stream-error.ts";
import type { DroppedInput } from "../../core/sources/batch.ts";
import { fetchApi, type FetchResponse } from "./fetch-api.ts";
import type { KafkaClient } from "./kafka-client.ts";
import type { RecordBatch } from "./kafka-record.ts";
import { EARLIEST, LATEST, offsetAt, type TopicPartition } from "./offsets.ts";
import { committedBatches } from "./read-committed.ts";

export interface ReadOptions {
  /** How long a broker holds a fetch request while it has no records, in ms. */
  readonly maxWaitMs: number;
  /** Maximum bytes of one partition in a response. A larger batch is returned alone. */
  readonly maxPartitionBytes: number;
  readonly maxResponseBytes: number;
  /** Whether to skip the records of open and aborted transactions. */
  readonly isReadCommitted: boolean;
  /** Where to resume when a cursor's offset no longer exists. @default "fail" */
  readonly afterLoss?: "fail" | "earliest" | "latest" | "go-on";
  /** If set, the reader reports `caughtUp` by this clock. */
  readonly clock?: Pick<Clock, "wallTime"> | undefined;
}

/** The next offset to read in a partition. The reader advances it up to `endOffset`. */
export interface PartitionCursor extends TopicPartition {
  offset: bigint;
  /** The ID of the topic that `offset` refers to. @default whichever topic has the name */
  topicId?: string;
  /** @default Infinity */
  readonly endOffset?: number;
  /** Set until `afterLoss` is applied, for a lost offset that may be at or after `endOffset`. */
  isLost?: boolean;
}

const OFFSET_OUT_OF_RANGE = 1;
const MIN_BYTES = 1;
const NO_SESSION_ID = 0;
const NO_SESSION_EPOCH = -1;

export interface Fetched {
  readonly cursor: PartitionCursor;
  /** The requested offset. The first batch may contain earlier records. */
  readonly fromOffset: bigint;
  /** The next offset to read, past any skipped batches. */
  readonly nextOffset: bigint;
  readonly batches: readonly RecordBatch[];
  /** Whether the partition has readable records from `nextOffset` on. */
  readonly hasMore?: boolean;
  /** Set if `afterLoss` moved the cursor. Each skipped offset counts as one record. */
  readonly dropped?: DroppedInput;
  /** Set if `afterLoss` moved the cursor: the ID of the topic that `nextOffset` refers to. */
  readonly topicId?: string;
}

/** A partition that had nothing after its cursor at a wall time, not even an open transaction. */
export interface CaughtUp {
  readonly cursor: PartitionCursor;
  readonly atMs: number;
}

interface BrokerResult {
  readonly node: number;
  readonly cursors: readonly PartitionCursor[];
  readonly fetched: readonly Fetched[];
  readonly caughtUp?: readonly CaughtUp[];
}

/**
 * Fetches partitions from their leaders. The next request is in flight while the caller processes a
 * response, so at most two responses per broker are in memory.
 */
export class PartitionReader {
  /** The partitions that the last result of `next` has exhausted. */
  caughtUp: readonly CaughtUp[] = [];
  readonly #client: KafkaClient;
  readonly #options: ReadOptions;
  /** Cursors that are not part of a request in flight. */
  readonly #free: Set<PartitionCursor>;
  /** One request per broker, because a second one would queue behind the long poll. */
  readonly #inFlight = new Map<number, Promise<BrokerResult>>();
  /** The end of each partition's readable records, as of its last response. */
  readonly #ends = new Map<PartitionCursor, bigint>();

  constructor(client: KafkaClient, cursors: readonly PartitionCursor[], options: ReadOptions) {
    this.#client = client;
    this.#free = new Set(cursors);
    this.#options = options;
  }

  /** Adds partitions, which the next call of `next` starts to fetch. */
  add(cursors: readonly PartitionCursor[]): void {
    for (const cursor of cursors) this.#free.add(cursor);
  }

  /** False if the leader has confirmed that no record follows the cursor. */
  mayHaveMore(cursor: PartitionCursor): boolean {
    return cursor.offset < (this.#ends.get(cursor) ?? Infinity);
  }

  /** Returns one broker's response, which may be empty, or undefined once all cursors end. */
  async next(): Promise<readonly Fetched[] | undefined> {
    await this.#sendRequests();
    if (this.#inFlight.size === 0) return undefined;
    const { node, cursors, fetched, caughtUp = [] } = await Promise.race(this.#inFlight.values());
    this.caughtUp = caughtUp;
    this.#inFlight.delete(node);
    for (const { cursor, nextOffset, topicId } of fetched) {
      cursor.offset = nextOffset;
      if (topicId !== undefined) Object.assign(cursor, { topicId, isLost: false });
    }
    for (const cursor of cursors) this.#free.add(cursor);
    await this.#sendRequests();
    return fetched;
  }

  /** Sends a request to each leader that has free cursors and no request in flight. */
  async #sendRequests(): Promise<void> {
    const byLeader = new Map<number, PartitionCursor[]>();
    for (const cursor of this.#free) {
      const { topic, partition } = cursor;
      if (isAtEnd(cursor)) {
        this.#free.delete(cursor);
        continue;
      }
      const leader = await this.#client.retrying(`find the leader of ${topic}/${partition}`, () =>
        this.#client.leaderOf(topic, partition),
      );
      byLeader.getOrInsert(leader, []).push(cursor);
    }
    for (const [node, cursors] of byLeader) {
      if (this.#inFlight.has(node)) continue;
      for (const cursor of cursors) this.#free.delete(cursor);
      const result = this.#fetch(node, cursors);
      result.catch(() => {}); // `next` rethrows the error, unless the reader was abandoned.
      this.#inFlight.set(node, result);
    }
  }

  async #fetch(node: number, cursors: readonly PartitionCursor[]): Promise<BrokerResult> {
    const { maxWaitMs, maxPartitionBytes, maxResponseBytes, isReadCommitted } = this.#options;
    return this.#client.retrying(`read ${describeCursors(cursors)}`, async () => {
      const byTopic = await this.#ledBy(node, cursors);
      const stale = [...byTopic].flatMap(([id, all]) => all.filter((one) => isStale(one, id)));
      if (byTopic.size === 0 || stale.length > 0) {
        const fetched = await Promise.all(stale.map((cursor) => this.#afterLoss(cursor)));
        return { node, cursors, fetched };
      }
      const wanted = [...byTopic].map(([topicId, topicCursors]) => ({
        topicId,
        partitions: topicCursors.map(({ partition, offset }) => ({
          partition,
          currentLeaderEpoch: -1,
          fetchOffset: offset,
          lastFetchedEpoch: -1,
          partitionMaxBytes: maxPartitionBytes,
        })),
      }));
      const connection = await this.#client.connectionTo(node);
      const isolation = isReadCommitted ? 1 : 0;
      const askedAtMs = this.#options.clock?.wallTime();
      try {
        const response = await fetchApi.async(
          connection,
          maxWaitMs,
          MIN_BYTES,
          maxResponseBytes,
          isolation,
          NO_SESSION_ID,
          NO_SESSION_EPOCH,
          wanted,
          [],
          "",
        );
        const caughtUp = askedAtMs === undefined ? [] : exhausted(byTopic, response, askedAtMs);
        return { node, cursors, fetched: this.#fetched(byTopic, response), caughtUp };
      } catch (error) {
        const lost = outOfRange(byTopic, error);
        if (lost.length === 0) throw error;
        const fetched = await Promise.all(lost.map((cursor) => this.#afterLoss(cursor, error)));
        return { node, cursors, fetched };
      }
    });
  }

  /**
   * Applies `afterLoss` to a cursor whose offset was deleted, or whose topic was recreated.
   *
   * @throws {StreamError} `position-lost`
   */
  async #afterLoss(cursor: PartitionCursor, cause?: unknown): Promise<Fetched> {
    const { afterLoss = "fail", isReadCommitted } = this.#options;
    const place = describeCursors([cursor]);
    const { id: topicId } = await this.#client.freshTopic(cursor.topic);
    const first = await offsetAt(this.#client, cursor, EARLIEST);
    const end = await offsetAt(this.#client, cursor, LATEST, false);
    const exists = cursor.offset >= first && cursor.offset <= end;
    if (exists && !isStale(cursor, topicId)) {
      // A new leader learns the partition's high watermark with a delay.
      throw Object.assign(new Error(`${place} is not available yet`), { canRetry: true });
    }
    const isRecreated = (cursor.topicId ?? topicId) !== topicId;
    const problem = isRecreated
      ? `${place} is in the topic with the ID ${cursor.topicId}, but ${cursor.topic} now has the ` +
        `ID ${topicId} and the offsets ${first} to ${end}: it was recreated or restored`
      : `${place} does not exist; the partition has the offsets ${first} to ${end}`;
    const mayBeCopy = isRecreated && exists;
    if (afterLoss === "fail" || (afterLoss === "go-on" && !mayBeCopy)) {
      const remedy = 'To resume at either end, set afterLoss: "earliest" or "latest"';
      const ofCopy = mayBeCopy ? '. If it is a copy with the same offsets, set "go-on"' : "";
      throw new StreamError("position-lost", `${problem}. ${remedy}${ofCopy}`, { cause });
    }
    const readableEnd = await offsetAt(this.#client, cursor, LATEST, isReadCommitted);
    const next = { earliest: first, latest: readableEnd, "go-on": Number(cursor.offset) }[
      afterLoss
    ];
    emitWarning("QUORATE_KAFKA_LOSS", `${problem}. Resuming at offset ${next}`, {
      topic: cursor.topic,
      partition: cursor.partition,
      offset: next,
    });
    const skipped = Math.max(
      0,
      next - (isRecreated && afterLoss !== "go-on" ? first : Number(cursor.offset)),
    );
    const dropped = { skipped, reason: problem };
    const offset = BigInt(next);
    const hasMore = next < readableEnd;
    return {
      cursor,
      fromOffset: offset,
      nextOffset: offset,
      batches: [],
      hasMore,
      dropped,
      topicId,
    };
  }

  /** Groups the cursors that `node` still leads by topic ID. The others are requested later. */
  async #ledBy(
    node: number,
    cursors: readonly PartitionCursor[],
  ): Promise<Map<string, PartitionCursor[]>> {
    const byTopic = new Map<string, PartitionCursor[]>();
    for (const cursor of cursors) {
      if ((await this.#client.leaderOf(cursor.topic, cursor.partition)) !== node) continue;
      const { id } = await this.#client.topic(cursor.topic);
      byTopic.getOrInsert(id, []).push(cursor);
    }
    return byTopic;
  }

  #fetched(
    byTopic: ReadonlyMap<string, readonly PartitionCursor[]>,
    { responses }: FetchResponse,
  ): readonly Fetched[] {
    // A response without any records shows that nothing readable follows the cursors. In any other,
    // the size limit may have left a partition out, so its end offset decides.
    const hasRecords = responses.some(({ partitions }) =>
      partitions.some(({ batches }) => batches.length > 0),
    );
    return responses.flatMap(({ topicId, partitions }) =>
      partitions.flatMap((response) => {
        const { partitionIndex, batches: all, abortedTransactions } = response;
        const last = all.at(-1);
        const cursor = byTopic.get(topicId)?.find(({ partition }) => partition === partitionIndex);
        const end = this.#options.isReadCommitted
          ? response.lastStableOffset
          : response.highWatermark;
        if (cursor) this.#ends.set(cursor, hasRecords ? end : cursor.offset);
        if (!last || !cursor) return [];
        const aborted = this.#options.isReadCommitted ? abortedTransactions : [];
        const batches = [...committedBatches(all, aborted)];
        const nextOffset = offsetAfter(last);
        const hasMore = nextOffset < end;
        return [{ cursor, fromOffset: cursor.offset, nextOffset, batches, hasMore }];
      }),
    );
  }
}

function offsetAfter({ firstOffset, lastOffsetDelta }: RecordBatch): bigint {
  return firstOffset + BigInt(lastOffsetDelta) + 1n;
}

/**
 * Returns the partitions that the response has read to their end. That is the high watermark, not
 * the last stable offset, because the records of open transactions are a backlog.
 */
function exhausted(
  byTopic: ReadonlyMap<string, readonly PartitionCursor[]>,
  { responses }: FetchResponse,
  atMs: number,
): readonly CaughtUp[] {
  return responses.flatMap(({ topicId, partitions }) =>
    partitions.flatMap(({ partitionIndex, batches, highWatermark }) => {
      const cursor = byTopic.get(topicId)?.find(({ partition }) => partition === partitionIndex);
      const last = batches.at(-1);
      const reached = last ? offsetAfter(last) : cursor?.offset;
      return cursor && reached === highWatermark ? [{ cursor, atMs }] : [];
    }),
  );
}

/** Returns the cursors for which the broker reported OFFSET_OUT_OF_RANGE. */
function outOfRange(
  byTopic: ReadonlyMap<string, readonly PartitionCursor[]>,
  error: unknown,
): readonly PartitionCursor[] {
  if (!(error instanceof ResponseError)) return [];
  const { responses } = error["response"] as FetchResponse;
  return responses.flatMap(({ topicId, partitions }) => {
    const lost = partitions.filter(({ errorCode }) => errorCode === OFFSET_OUT_OF_RANGE);
    const numbers = new Set(lost.map(({ partitionIndex }) => partitionIndex));
    return (byTopic.get(topicId) ?? []).filter(({ partition }) => numbers.has(partition));
  });
}

function describeCursors(cursors: readonly PartitionCursor[]): string {
  return cursors
    .map(({ topic, partition, offset }) => `${topic}/${partition} at offset ${offset}`)
    .join(", ");
}

/** Whether a cursor's offset is known not to refer to the topic that now has this ID. */
function isStale({ topicId, isLost = false }: PartitionCursor, currentId: string): boolean {
  return isLost || (topicId ?? currentId) !== currentId;
}

export function isAtEnd({ offset, endOffset = Infinity, isLost }: PartitionCursor): boolean {
  return !isLost && Number(offset) >= endOffset;
}
