import type { Broker } from "../broker.ts";
import { headerOf, requireBatch, withMaxTimestamp, withoutPins } from "../core/record-batch.ts";
import {
  keyOf,
  type PartitionKey,
  partitionOf,
  stableOf,
  topicOf,
  type TopicState,
} from "../core/state.ts";
import { isOnlyCompacted } from "../core/topic-configs.ts";
import { NEEDS_KEY } from "../core/topics.ts";
import { outOfRange } from "../fetch.ts";
import { summaryOf } from "../records.ts";
import {
  each,
  ERROR,
  type Handlers,
  partitionKeyOf,
  leadingState,
  orErrorCode,
} from "./handlers.ts";
import type { Requests, Responses } from "./messages.generated.ts";

const NOTHING = Buffer.alloc(0);
const MAX_FETCH_BYTES = 16 * 1_024 * 1_024;
const READ_COMMITTED = 1;
const MIN_PRODUCE_TIMEOUT_MS = 5_000;
/** Special timestamps of ListOffsets. */
const LATEST = -1;
const EARLIEST = -2;
const NEWEST = -3;

/** Writes, reads and deletes messages. */
export const RECORD_HANDLERS: Handlers<"Produce" | "Fetch" | "ListOffsets" | "DeleteRecords"> = {
  // Nothing is awaited before a batch is proposed, so batches enter the log in request order.
  Produce: async ({ acks, timeoutMs, topicData, transactionalId: transaction }, { broker }) => ({
    responses: await each(topicData, async ({ name, partitionData }) => ({
      name,
      partitionResponses: await each(partitionData, async ({ index, records }) => {
        const result = await orErrorCode(async () => {
          if (Math.abs(acks) > 1) return { errorCode: ERROR.INVALID_REQUIRED_ACKS };
          const key = partitionKeyOf(broker.state, name, index);
          const { batch, keyless } = prepareBatch(
            records ?? NOTHING,
            broker.state.topics.get(name),
          );
          if (keyless >= 0) {
            const recordErrors = [{ batchIndex: keyless, batchIndexErrorMessage: NEEDS_KEY }];
            return { errorCode: ERROR.INVALID_RECORD, errorMessage: NEEDS_KEY, recordErrors };
          }
          const wait = { timeoutMs: Math.max(MIN_PRODUCE_TIMEOUT_MS, timeoutMs) };
          const baseOffset = await broker.command("append", { key, batch, transaction }, wait);
          return { baseOffset, logStartOffset: broker.state.partitions.get(key)?.start ?? -1 };
        });
        if (acks === 0 && result.errorCode)
          throw new Error(`a Produce request with acks=0 failed: ${result.errorMessage}`);
        return { index, baseOffset: -1, ...result };
      }),
    })),
  }),

  Fetch: async (request, { broker, signal }) => {
    const { clock } = broker.env;
    const endMs = clock.now() + request.maxWaitMs;
    const fetch = new Fetch(broker, request);
    for (;;) {
      await fetch.readMore();
      if (fetch.isDone || signal.aborted || clock.now() >= endMs) return fetch.response;
      if (!fetch.hasChanges)
        await broker.changeOf(fetch.keys, Math.max(0, endMs - clock.now()), signal);
    }
  },

  ListOffsets: async ({ topics, isolationLevel }, { broker }) => {
    const failure = await orErrorCode(async () => void (await leadingState(broker)));
    const find = async (key: PartitionKey, timestamp: number): Promise<object> => {
      if (failure.errorCode) return failure;
      const partition = partitionOf(broker.state, key);
      const end = isolationLevel === READ_COMMITTED ? stableOf(partition) : partition.end;
      if (timestamp === LATEST) return { offset: end };
      if (timestamp === EARLIEST) return { offset: partition.start };
      const found = await broker.findTime(key, timestamp === NEWEST ? "newest" : timestamp);
      return found && found.offset < end
        ? { offset: found.offset, timestamp: found.timestampMs }
        : {};
    };
    // Sequential, because each search may open files.
    const results = [];
    for (const { name, partitions: requested } of topics) {
      const partitions = [];
      for (const { partitionIndex, timestamp } of requested) {
        const key = partitionKeyOf(broker.state, name, partitionIndex);
        partitions.push({ partitionIndex, ...(await orErrorCode(() => find(key, timestamp))) });
      }
      results.push({ name, partitions });
    }
    return { topics: results };
  },

  DeleteRecords: async ({ topics }, { broker }) => ({
    topics: await each(topics, async ({ name, partitions }) => ({
      name,
      partitions: await each(partitions, async ({ partitionIndex, offset }) => {
        const key = partitionKeyOf(broker.state, name, partitionIndex);
        const drop = async (): Promise<object> => {
          const state = await leadingState(broker);
          const { topic } = partitionOf(state, key);
          if (isOnlyCompacted(topicOf(state, topic))) return { errorCode: ERROR.POLICY_VIOLATION };
          return { lowWatermark: await broker.command("dropBefore", { key, offset }) };
        };
        return { partitionIndex, lowWatermark: -1, ...(await orErrorCode(drop)) };
      }),
    })),
  }),
};

/**
 * Validates a batch and corrects its maximum timestamp, which Sarama leaves at -1 and searches by
 * time depend on. Compressed records are inspected only if necessary, to keep producing fast.
 *
 * @returns `keyless` is the index of a record that lacks the key that compaction needs, or -1.
 */
function prepareBatch(
  batch: Buffer,
  topic: TopicState | undefined,
): { readonly batch: Buffer; readonly keyless: number } {
  let summary = requireBatch(batch);
  const { maxTimestampMs } = headerOf(batch);
  const needsKeys = topic?.retention.byKey;
  if (needsKeys || maxTimestampMs <= 0) summary ??= summaryOf(batch);
  if (!summary) return { batch, keyless: -1 };
  const isCorrect = summary.maxTimestampMs === maxTimestampMs;
  return {
    batch: isCorrect ? batch : withMaxTimestamp(batch, summary.maxTimestampMs),
    keyless: needsKeys ? summary.firstKeyless : -1,
  };
}

type RequestedTopic = Requests["Fetch"]["topics"][number];

/** The progress of a fetch in one partition. */
interface Reading {
  readonly topic: RequestedTopic;
  readonly partitionIndex: number;
  key: PartitionKey;
  offset: number;
  bytesLeft: number;
  /** The partition's end offset at the last read. */
  end: number;
  readonly records: Buffer[];
  /** Aborted transactions by first offset. */
  readonly aborted: Map<number, object>;
  /** The partition's offsets for the response, or its error if it has collected no batch. */
  fields: object;
}

/** A Fetch request, which collects batches until it has `minBytes`. */
class Fetch {
  /** Whether the fetch has enough bytes, has reached a size limit, or has an error to report. */
  isDone = false;
  readonly #broker: Broker;
  readonly #request: Requests["Fetch"];
  readonly #topics: readonly (readonly Reading[])[];
  readonly #all: readonly Reading[];
  #length = 0;

  constructor(broker: Broker, request: Requests["Fetch"]) {
    this.#broker = broker;
    this.#request = request;
    this.#topics = request.topics.map((topic) =>
      topic.partitions.map(({ partition, fetchOffset, partitionMaxBytes }) => ({
        topic,
        partitionIndex: partition,
        key: topic.topic
          ? partitionKeyOf(broker.state, topic.topic, partition)
          : keyOf(topic.topicId, partition),
        offset: fetchOffset,
        bytesLeft: partitionMaxBytes,
        end: -1,
        records: [],
        aborted: new Map(),
        fields: {},
      })),
    );
    this.#all = this.#topics.flat();
  }

  get keys(): readonly PartitionKey[] {
    return this.#all.map(({ key }) => key);
  }

  get hasChanges(): boolean {
    return this.#all.some((reading) => this.#hasChanged(reading));
  }

  get response(): Responses["Fetch"] {
    const responses = this.#request.topics.map(({ topic, topicId }, at) => ({
      topic,
      topicId,
      partitions: this.#topics[at]!.map(({ partitionIndex, fields, records, aborted }) => ({
        partitionIndex,
        highWatermark: -1,
        ...fields,
        abortedTransactions: [...aborted]
          .toSorted(([a], [b]) => a - b)
          .map(([, transaction]) => transaction),
        records: records.length === 1 ? records[0]! : Buffer.concat(records),
      })),
    }));
    return { responses };
  }

  async readMore(): Promise<void> {
    for (const reading of this.#all) {
      if (!this.#hasChanged(reading)) continue;
      const { topic, topicId } = reading.topic;
      const isUnknownId = !topic && !this.#broker.state.names.has(topicId);
      const fields = await orErrorCode(
        () => this.#read(reading),
        isUnknownId ? { "unknown-topic": ERROR.UNKNOWN_TOPIC_ID } : {},
      );
      if (!fields.errorCode || reading.records.length === 0) reading.fields = fields;
      if (fields.errorCode) this.isDone = true;
    }
    if (this.#length >= this.#request.minBytes) this.isDone = true;
  }

  #hasChanged({ key, end }: Reading): boolean {
    return !this.#broker.leads || this.#broker.state.partitions.get(key)?.end !== end;
  }

  async #read(reading: Reading): Promise<object> {
    this.#broker.requireLeader();
    const { key, offset } = reading;
    const isUncommitted = this.#request.isolationLevel !== READ_COMMITTED;
    const bytesLeft = Math.min(
      reading.bytesLeft,
      Math.min(this.#request.maxBytes, MAX_FETCH_BYTES) - this.#length,
    );
    // The first batch is returned even if it exceeds the limits, or the consumer would be stuck.
    const isFirst = this.#length === 0;
    const fetched = await this.#broker.fetch({
      key,
      offset,
      isUncommitted,
      maxBytes: isFirst ? Math.max(1, bytesLeft) : bytesLeft,
    });
    const { start, stable, end, records, aborted, next } = fetched;
    if (offset < start) throw outOfRange(offset, fetched);
    if (records.length > 0 && (isFirst || records.length <= bytesLeft)) {
      reading.records.push(withoutPins(records));
      reading.offset = next;
      reading.bytesLeft -= records.length;
      this.#length += records.length;
      if (!isUncommitted)
        for (const transaction of aborted)
          reading.aborted.set(transaction.firstOffset, transaction);
    }
    reading.end = end;
    // Readable messages remain, so a size limit has ended the read, and the fetch need not wait.
    if (this.#length > 0 && reading.offset < (isUncommitted ? end : stable)) this.isDone = true;
    return { highWatermark: end, lastStableOffset: stable, logStartOffset: start };
  }
}
