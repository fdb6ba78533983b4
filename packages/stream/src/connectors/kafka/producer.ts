import { type CompressionAlgorithmValue, ResponseError } from "@platformatic/kafka";
import {
  addOffsetsToTxnV3,
  addPartitionsToTxnV3,
  type produceV9,
  txnOffsetCommitV3,
} from "@platformatic/kafka/apis";
import { StreamError } from "../../base/stream-error.ts";
import type { KafkaClient } from "./kafka-client.ts";
import { offsetsByTopic, type TopicPartition } from "./offsets.ts";
import { bytesOf, type OutgoingRecord, type PartitionBatch, produceApi } from "./produce-api.ts";
import { endTransaction, startProducer, type TransactionName } from "./transactions.ts";

export interface ProducerOptions {
  /** Without a transactional ID, records are visible immediately. */
  readonly transactionalId?: string;
  /** Time after which the broker aborts an open transaction, in ms. */
  readonly transactionTimeoutMs: number;
  readonly compression: CompressionAlgorithmValue;
  /** Maximum bytes of records in one request. */
  readonly maxRequestBytes: number;
}

type ProduceResponse = produceV9.ProduceResponse;

/** Sequence numbers have 31 bits and wrap around to 0. */
const SEQUENCE_MASK = 0x7fff_ffff;
const NO_ERROR = 0;
/** Offsets are committed without group membership. The transactional ID does the fencing. */
const NO_GENERATION = -1;
const NO_MEMBER_ID = "";
/** MESSAGE_TOO_LARGE and RECORD_LIST_TOO_LARGE. */
const TOO_LARGE: readonly unknown[] = [10, 18];
const MAX_SHOWN_KEY = 100;

/** The `cause` of the error for a record that a broker rejects because of its size. */
export class RecordTooLarge extends Error {
  readonly #record: OutgoingRecord;

  constructor(record: OutgoingRecord) {
    super("the record is too large");
    this.#record = record;
  }

  /** A getter, so that logging the error does not print the record. */
  get record(): OutgoingRecord {
    return this.#record;
  }
}

/**
 * An idempotent and optionally transactional producer (KIP-98). Sequence numbers per partition let
 * brokers discard retried records. Calls must not overlap: one request per broker is in flight.
 */
export class Producer {
  readonly #client: KafkaClient;
  readonly #options: ProducerOptions;
  readonly #sequences = new Map<string, number>();
  /** Partitions that were added to the open transaction. */
  readonly #partitions = new Set<string>();
  #id: Omit<TransactionName, "transactionalId"> | undefined;
  #isOpen = false;

  constructor(client: KafkaClient, options: ProducerOptions) {
    this.#client = client;
    this.#options = options;
  }

  /** Whether a transaction is open. */
  get isOpen(): boolean {
    return this.#isOpen;
  }

  /** The name of the open transaction. */
  get name(): TransactionName {
    const { transactionalId = "" } = this.#options;
    return { transactionalId, ...this.#started };
  }

  /** Fences the previous owner of the transactional ID. Call it once, before any other method. */
  async start(): Promise<void> {
    const { transactionalId = null, transactionTimeoutMs } = this.#options;
    this.#id = await startProducer(this.#client, transactionalId, transactionTimeoutMs);
  }

  /** Resolves when all in-sync replicas have the records. */
  async send(records: readonly OutgoingRecord[]): Promise<void> {
    for (const chunk of chunks(records, this.#options.maxRequestBytes)) {
      const batches = byPartition(chunk);
      if (this.#options.transactionalId !== undefined) await this.#addPartitions(batches);
      await this.#produce(batches);
    }
  }

  /** Adds offsets to the transaction. They become the group's offsets when it commits. */
  async sendOffsets(
    group: string,
    offsets: ReadonlyMap<TopicPartition, number>,
    metadata: string | null = null,
  ): Promise<void> {
    const { transactionalId, producerId, epoch } = this.name;
    const id = BigInt(producerId);
    this.#isOpen = true;
    await this.#client.retrying(
      `add group ${group} to transaction ${transactionalId}`,
      async () => {
        const connection = await this.#client.coordinatorOf("TRANSACTION", transactionalId);
        await addOffsetsToTxnV3.api.async(connection, transactionalId, id, epoch, group);
      },
    );
    await this.#client.retrying(`send the offsets of group ${group}`, async () => {
      const connection = await this.#client.coordinatorOf("GROUP", group);
      await txnOffsetCommitV3.api.async(
        connection,
        transactionalId,
        group,
        id,
        epoch,
        NO_GENERATION,
        NO_MEMBER_ID,
        null,
        offsetsByTopic(offsets, metadata),
      );
    });
  }

  async end(how: "commit" | "abort"): Promise<void> {
    await endTransaction(this.#client, this.name, how);
    this.#partitions.clear();
    this.#isOpen = false;
  }

  async #addPartitions(batches: readonly PartitionBatch[]): Promise<void> {
    const byTopic = new Map<string, number[]>();
    for (const { topic, partition } of batches) {
      if (this.#partitions.has(`${topic}/${partition}`)) continue;
      byTopic.getOrInsert(topic, []).push(partition);
    }
    if (byTopic.size === 0) return;
    const topics = Array.from(byTopic, ([name, partitions]) => ({ name, partitions }));
    const { transactionalId, producerId, epoch } = this.name;
    const id = { transactionalId, producerId: BigInt(producerId), producerEpoch: epoch };
    this.#isOpen = true;
    await this.#client.retrying(`add partitions to transaction ${transactionalId}`, async () => {
      const connection = await this.#client.coordinatorOf("TRANSACTION", transactionalId);
      const transactions = [{ ...id, topics, verifyOnly: false }];
      await addPartitionsToTxnV3.api.async(connection, transactions);
    });
    for (const { topic, partition } of batches) this.#partitions.add(`${topic}/${partition}`);
  }

  /**
   * Sends the batches to their leaders, and retries those that failed. A batch that is rejected as
   * too large is sent in halves, because a topic's limit may be below `maxRequestBytes`.
   *
   * @throws {StreamError} `unavailable`, also if a single record is too large
   */
  async #produce(batches: readonly PartitionBatch[]): Promise<void> {
    const unsent = new Set(batches);
    const tooLarge: PartitionBatch[] = [];
    const topics = new Set(batches.map(({ topic }) => topic));
    await this.#client.retrying(`write to ${[...topics].join(", ")}`, async () => {
      const byLeader = new Map<number, PartitionBatch[]>();
      for (const batch of unsent) {
        const leader = await this.#client.leaderOf(batch.topic, batch.partition);
        byLeader.getOrInsert(leader, []).push(batch);
      }
      // Wait for all requests, so that a retry never repeats a batch that is still in flight.
      const requests = await Promise.allSettled(
        Array.from(byLeader, async ([node, leaderBatches]) => {
          const { response, error } = await this.#request(node, leaderBatches);
          for (const batch of leaderBatches) {
            const code = codeOf(response, batch);
            if (code === NO_ERROR) this.#advanceSequence(batch);
            else if (TOO_LARGE.includes(code)) tooLarge.push(batch);
            else continue;
            unsent.delete(batch);
          }
          if (leaderBatches.some((batch) => unsent.has(batch))) throw error;
        }),
      );
      for (const request of requests) if (request.status === "rejected") throw request.reason;
    });
    for (const batch of tooLarge) {
      for (const half of halvesOf(batch)) await this.#produce([half]);
    }
  }

  /** Advances the partition's sequence number past a batch that was written. */
  #advanceSequence(batch: PartitionBatch): void {
    const sequence = (this.#sequenceOf(batch) + batch.records.length) & SEQUENCE_MASK;
    this.#sequences.set(`${batch.topic}/${batch.partition}`, sequence);
  }

  #sequenceOf({ topic, partition }: PartitionBatch): number {
    return this.#sequences.get(`${topic}/${partition}`) ?? 0;
  }

  /** Returns the response even if some partitions failed, together with their error. */
  async #request(
    node: number,
    batches: readonly PartitionBatch[],
  ): Promise<{ readonly response: ProduceResponse; readonly error?: ResponseError }> {
    const { transactionalId, compression, transactionTimeoutMs } = this.#options;
    const { producerId, epoch } = this.#started;
    const connection = await this.#client.connectionTo(node);
    try {
      const response = await produceApi.async(connection, batches, {
        transactionalId,
        producerId: BigInt(producerId),
        producerEpoch: epoch,
        compression,
        timeoutMs: transactionTimeoutMs,
        nowMs: BigInt(Date.now()),
        firstSequenceOf: (batch) => this.#sequenceOf(batch),
      });
      return { response };
    } catch (error) {
      if (!(error instanceof ResponseError)) throw error;
      return { response: error["response"] as ProduceResponse, error };
    }
  }

  get #started(): Omit<TransactionName, "transactionalId"> {
    if (!this.#id) throw new Error("the producer was not started");
    return this.#id;
  }
}

function codeOf(
  { responses }: ProduceResponse,
  { topic, partition }: PartitionBatch,
): number | undefined {
  const found = responses.find(({ name }) => name === topic);
  return found?.partitionResponses.find(({ index }) => index === partition)?.errorCode;
}

function byPartition(records: readonly OutgoingRecord[]): readonly PartitionBatch[] {
  const batches = new Map<string, PartitionBatch & { readonly records: OutgoingRecord[] }>();
  let batch: ReturnType<typeof batches.get>;
  for (const record of records) {
    const { topic, partition } = record;
    if (batch?.topic !== topic || batch.partition !== partition) {
      const split = `${topic}/${partition}`;
      batch = batches.getOrInsert(split, { topic, partition, records: [] });
    }
    batch.records.push(record);
  }
  return [...batches.values()];
}

/** @throws {StreamError} `unavailable` if the batch has only one record */
function halvesOf({ topic, partition, records }: PartitionBatch): readonly PartitionBatch[] {
  const [first] = records as readonly [OutgoingRecord];
  if (records.length === 1) {
    const key = first.key ? `key ${JSON.stringify(String(first.key).slice(0, MAX_SHOWN_KEY))}` : "";
    const message =
      `${topic}/${partition} rejected a record of ${bytesOf(first)} bytes (${key || "no key"}) ` +
      "as too large. Raise the topic's max.message.bytes, or write smaller records";
    throw new StreamError("unavailable", message, { cause: new RecordTooLarge(first) });
  }
  const middle = records.length >> 1;
  return [records.slice(0, middle), records.slice(middle)].map((half) => {
    return { topic, partition, records: half };
  });
}

/** Splits records into requests. A record above `maxBytes` is sent alone. */
function* chunks(
  records: readonly OutgoingRecord[],
  maxBytes: number,
): Generator<readonly OutgoingRecord[]> {
  let from = 0;
  let bytes = 0;
  for (let at = 0; at < records.length; at++) {
    const size = bytesOf(records[at] as OutgoingRecord);
    if (at > from && bytes + size > maxBytes) {
      yield records.slice(from, at);
      from = at;
      bytes = 0;
    }
    bytes += size;
  }
  if (from < records.length) yield records.slice(from);
}
