import { type Change, describeChange } from "../../../core/state/changelog.ts";
import { StreamError } from "../../../stream-error.ts";
import { v8Codec } from "../../../v8-codec.ts";
import type { KafkaClient } from "../kafka-client.ts";
import { recordsOf } from "../kafka-record.ts";
import { EARLIEST, LATEST, offsetAt, type TopicPartition } from "../offsets.ts";
import { PartitionReader } from "../partition-reader.ts";
import type { OutgoingRecord } from "../produce-api.ts";
import { type Producer, RecordTooLarge } from "../producer.ts";

/** Settings of the producers in `runOnKafka`. */
export const PRODUCER_LIMITS = { maxRequestBytes: 900_000, compression: "none" } as const;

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

/** Yields the changes from `fromOffset` to the end of the range, one fetch response at a time. */
export async function* changesFrom(
  client: KafkaClient,
  { endOffset, ...split }: ChangelogRange,
  fromOffset: number,
): AsyncGenerator<readonly Change[]> {
  const cursor = { ...split, endOffset, offset: BigInt(fromOffset) };
  const reader = new PartitionReader(client, [cursor], FETCH_LIMITS);
  for (let fetched = await reader.next(); fetched; fetched = await reader.next()) {
    yield fetched.flatMap((one) =>
      one.batches.flatMap((batch) =>
        [...recordsOf(split, batch, one.fromOffset)]
          .filter(({ offset }) => offset < endOffset)
          .map(({ key, value }) => ({ key: String(key), value })),
      ),
    );
  }
}

/** @throws {StreamError} `unavailable`, which names the state if an entry is too large */
export async function sendChanges(
  producer: Producer,
  topic: string,
  partition: number,
  changes: readonly Change[],
): Promise<void> {
  try {
    await producer.send(changes.map((change) => changelogRecord(topic, partition, change)));
  } catch (error) {
    if (!(error instanceof StreamError && error.cause instanceof RecordTooLarge)) throw error;
    const { key, value } = error.cause.record;
    const state = describeChange({ key: String(key), value }, v8Codec);
    const message =
      `${error.message}. The record holds ${state}. A value or accumulator is written in one ` +
      "piece, so use a list or map state for data that grows";
    throw new StreamError("unavailable", message, { cause: error });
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
