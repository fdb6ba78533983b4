import type { Change } from "../core/state/changelog.ts";
import { StreamError } from "../base/stream-error.ts";
import type { KafkaClient } from "../connectors/kafka/kafka-client.ts";
import { recordsOf } from "../connectors/kafka/kafka-record.ts";
import { EARLIEST, LATEST, offsetAt, type TopicPartition } from "../connectors/kafka/offsets.ts";
import { PartitionReader } from "../connectors/kafka/partition-reader.ts";
import type { OutgoingRecord } from "../connectors/kafka/produce-api.ts";
import { type Producer, RecordTooLarge } from "../connectors/kafka/producer.ts";
import { type ChunkCounts, cutEntries, EntryAssembler } from "./entry-chunks.ts";

/** Settings of the producers in `runOnKafka`. */
export const PRODUCER_LIMITS = { maxRequestBytes: 900_000, compression: "none" } as const;

/** A larger entry is cut without trying it whole, because brokers disconnect on a huge request. */
const MAX_WHOLE_BYTES = 8_000_000;
/** A smaller chunk would be mostly overhead. */
const MIN_CHUNK_BYTES = 64;

const FETCH_LIMITS = {
  maxWaitMs: 100,
  maxPartitionBytes: 2 ** 22,
  maxResponseBytes: 2 ** 23,
  isReadCommitted: true,
};

/** The offset range of a changelog partition at one moment. */
export interface ChangelogRange extends TopicPartition {
  readonly beginOffset: number;
  readonly endOffset: number;
}

/** Looks up the current range of committed records. */
export async function changelogRange(
  client: KafkaClient,
  topic: string,
  partition: number,
): Promise<ChangelogRange> {
  const split = { topic, partition };
  const beginOffset = await offsetAt(client, split, EARLIEST);
  return { ...split, beginOffset, endOffset: await offsetAt(client, split, LATEST) };
}

/**
 * Same as `changesFrom`, for a restore, which starts at a commit and needs every entry. It updates
 * `counts` with the chunks that it reads.
 *
 * @throws {StreamError} `state-failed` if chunks are missing
 */
export async function* allChangesFrom(
  client: KafkaClient,
  range: ChangelogRange,
  fromOffset: number,
  counts: ChunkCounts,
): AsyncGenerator<readonly Change[]> {
  const assembler = new EntryAssembler(counts);
  yield* changesFrom(client, range, fromOffset, assembler);
  assembler.checkComplete();
}

/** Yields the changes from `fromOffset` to the end of the range, one fetch response at a time. */
export async function* changesFrom(
  client: KafkaClient,
  { endOffset, ...split }: ChangelogRange,
  fromOffset: number,
  assembler: EntryAssembler = new EntryAssembler(),
): AsyncGenerator<readonly Change[]> {
  const cursor = { ...split, endOffset, offset: BigInt(fromOffset) };
  const reader = new PartitionReader(client, [cursor], FETCH_LIMITS);
  for (let fetched = await reader.next(); fetched; fetched = await reader.next()) {
    const messages = fetched.flatMap((one) =>
      one.batches.flatMap((batch) =>
        [...recordsOf(split, batch, one.fromOffset)]
          .filter(({ offset }) => offset < endOffset)
          .map(({ key, value }) => ({ key: String(key), value })),
      ),
    );
    yield assembler.entriesOf(messages);
  }
}

/**
 * Writes entries of any size to one partition. It learns the topic's limit from rejections, which
 * needs no permission to read configs, and follows a limit that is lowered while it runs.
 */
export class ChangelogWriter {
  /** Readers of the partition add the chunks that earlier writers have left. */
  readonly chunkCounts: ChunkCounts = new Map();
  readonly #topic: string;
  readonly #partition: number;
  #maxBytes = MAX_WHOLE_BYTES;

  constructor(topic: string, partition: number) {
    this.#topic = topic;
    this.#partition = partition;
  }

  /** @throws {StreamError} `unavailable`, also if a key alone is too large for a message */
  async send(producer: Producer, changes: readonly Change[]): Promise<void> {
    for (;;) {
      const { messages, onWritten } = cutEntries(changes, this.#maxBytes, this.chunkCounts);
      try {
        await producer.send(
          messages.map((one) => changelogRecord(this.#topic, this.#partition, one)),
        );
        return onWritten();
      } catch (error) {
        if (!(error instanceof StreamError && error.cause instanceof RecordTooLarge)) throw error;
        const halfBytes = Math.min(this.#maxBytes, error.cause.record.value?.length ?? 0) >> 1;
        if (halfBytes < MIN_CHUNK_BYTES) throw error;
        this.#maxBytes = Math.min(halfBytes, PRODUCER_LIMITS.maxRequestBytes);
      }
    }
  }
}

export function changelogRecord(
  topic: string,
  partition: number,
  { key, value }: Change,
): OutgoingRecord {
  const bytes = value === null || Buffer.isBuffer(value) ? value : Buffer.from(value);
  return { topic, partition, key: Buffer.from(key), value: bytes };
}
