import type { Change } from "../../../core/state/changelog.ts";
import type { KafkaClient } from "../kafka-client.ts";
import { recordsOf } from "../kafka-record.ts";
import { EARLIEST, LATEST, offsetAt, type TopicPartition } from "../offsets.ts";
import { PartitionReader } from "../partition-reader.ts";
import type { OutgoingRecord } from "../producer.ts";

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

export function changelogRecord(
  topic: string,
  partition: number,
  { key, value }: Change,
): OutgoingRecord {
  // The wire format allows a null value, although the library's type does not.
  const bytes = value === null ? (null as unknown as Buffer) : Buffer.from(value);
  return { topic, partition, key: Buffer.from(key), value: bytes };
}
