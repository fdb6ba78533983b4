import type { Broker } from "../broker.ts";
import { requireBatch } from "../core/record-batch.ts";
import { keyOf, type PartitionKey, partitionOf, stableOf } from "../core/state.ts";
import { NEEDS_KEY } from "../core/topics.ts";
import { outOfRange } from "../fetch.ts";
import { recordsOf } from "../records.ts";
import { each, ERROR, type Handlers, keyIn, leadingState, tried } from "./handlers.ts";
import type { Requests, Responses } from "./messages.generated.ts";

const NOTHING = Buffer.alloc(0);
const MAX_FETCH_BYTES = 16 * 1_024 * 1_024;
const READ_COMMITTED = 1;
/** Timestamps that ask for something else. */
const LATEST = -1;
const EARLIEST = -2;
const NEWEST = -3;

/** Writing and reading messages. */
export const RECORD_HANDLERS: Handlers<"Produce" | "Fetch" | "ListOffsets" | "DeleteRecords"> = {
  // Nothing is awaited before a batch is in the log: so they are there in the order of the requests.
  Produce: async ({ acks, topicData, transactionalId: transaction }, { broker }) => ({
    responses: await each(topicData, async ({ name, partitionData }) => ({
      name,
      partitionResponses: await each(partitionData, async ({ index, records }) => {
        const answer = await tried(async () => {
          if (Math.abs(acks) > 1) return { errorCode: ERROR.INVALID_REQUIRED_ACKS };
          const [key, batch] = [keyIn(broker.state, name, index), records ?? NOTHING];
          requireBatch(batch);
          const recordErrors = broker.state.topics.get(name)?.retention.byKey
            ? withoutKey(batch)
            : [];
          if (recordErrors.length > 0)
            return { errorCode: ERROR.INVALID_RECORD, errorMessage: NEEDS_KEY, recordErrors };
          const baseOffset = await broker.command("append", { key, batch, transaction });
          return { baseOffset, logStartOffset: broker.state.partitions.get(key)?.start ?? -1 };
        });
        if (acks === 0 && answer.errorCode)
          throw new Error(`it waits for no answer, and ${answer.errorMessage}`);
        return { index, baseOffset: -1, ...answer };
      }),
    })),
  }),

  Fetch: async (request, { broker, signal }) => {
    const { clock } = broker.env;
    const endMs = clock.now() + request.maxWaitMs;
    const fetch = new Fetch(broker, request);
    for (;;) {
      await fetch.readOn();
      if (fetch.isDone || signal.aborted || clock.now() >= endMs) return fetch.response;
      if (!fetch.hasNews)
        await broker.changeOf(fetch.keys, Math.max(0, endMs - clock.now()), signal);
    }
  },

  ListOffsets: async ({ topics, isolationLevel }, { broker }) => {
    const failure = await tried(async () => void (await leadingState(broker)));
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
    // One after the other, since each may open files.
    const answers = [];
    for (const { name, partitions: asked } of topics) {
      const partitions = [];
      for (const { partitionIndex, timestamp } of asked) {
        const key = keyIn(broker.state, name, partitionIndex);
        partitions.push({ partitionIndex, ...(await tried(() => find(key, timestamp))) });
      }
      answers.push({ name, partitions });
    }
    return { topics: answers };
  },

  DeleteRecords: async ({ topics }, { broker }) => ({
    topics: await each(topics, async ({ name, partitions }) => ({
      name,
      partitions: await each(partitions, async ({ partitionIndex, offset }) => {
        const key = keyIn(broker.state, name, partitionIndex);
        const drop = async () => ({
          lowWatermark: await broker.command("dropBefore", { key, offset }),
        });
        return { partitionIndex, lowWatermark: -1, ...(await tried(drop)) };
      }),
    })),
  }),
};

function withoutKey(batch: Buffer): readonly { readonly batchIndex: number }[] {
  return recordsOf(batch).flatMap(({ key }, batchIndex) =>
    key ? [] : { batchIndex, batchIndexErrorMessage: NEEDS_KEY },
  );
}

type Asked = Requests["Fetch"]["topics"][number];

/** What a fetch has of a partition so far. */
interface Reading {
  readonly topic: Asked;
  readonly partitionIndex: number;
  key: PartitionKey;
  offset: number;
  room: number;
  /** Of the partition, at the last look. */
  end: number;
  readonly records: Buffer[];
  /** By their first offsets. */
  readonly aborted: Map<number, object>;
  fields: object;
}

/** A request for messages, which collects them until it has enough. */
class Fetch {
  /** Whether it has enough, can take no more of a partition, or has an error to tell. */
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
          ? keyIn(broker.state, topic.topic, partition)
          : keyOf(topic.topicId, partition),
        offset: fetchOffset,
        room: partitionMaxBytes,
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

  get hasNews(): boolean {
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

  async readOn(): Promise<void> {
    for (const reading of this.#all) {
      if (!this.#hasChanged(reading)) continue;
      const { topic, topicId } = reading.topic;
      const isUnknownId = !topic && !this.#broker.state.names.has(topicId);
      const fields = await tried(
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
    const room = Math.min(
      reading.room,
      Math.min(this.#request.maxBytes, MAX_FETCH_BYTES) - this.#length,
    );
    // The first batch of all comes however large it is, or its reader would starve.
    const isFirst = this.#length === 0;
    const fetched = await this.#broker.fetch({
      key,
      offset,
      isUncommitted,
      maxBytes: isFirst ? Math.max(1, room) : room,
    });
    const { start, stable, end, records, aborted, next } = fetched;
    if (offset < start) throw outOfRange(offset, fetched);
    if (records.length > 0 && (isFirst || records.length <= room)) {
      reading.records.push(records);
      reading.offset = next;
      reading.room -= records.length;
      this.#length += records.length;
      if (!isUncommitted)
        for (const transaction of aborted)
          reading.aborted.set(transaction.firstOffset, transaction);
    }
    reading.end = end;
    if (this.#length > 0 && reading.offset < (isUncommitted ? end : stable)) this.isDone = true;
    return { highWatermark: end, lastStableOffset: stable, logStartOffset: start };
  }
}
