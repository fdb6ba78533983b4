import { createAPI, ResponseError, Writer } from "@platformatic/kafka";
import { listOffsetsV7, offsetCommitV8, offsetFetchV8 } from "@platformatic/kafka/apis";
import type { KafkaClient } from "./kafka-client.ts";

export interface TopicPartition {
  readonly topic: string;
  readonly partition: number;
}

/** Special timestamps of the ListOffsets request. */
export const EARLIEST = -2;
export const LATEST = -1;

/**
 * Returns the first offset at or after `timeMs`, or the end offset if there is none. With
 * `isReadCommitted`, the end is the start of the first open transaction.
 */
export async function offsetAt(
  client: KafkaClient,
  { topic, partition }: TopicPartition,
  timeMs: number,
  isReadCommitted = true,
): Promise<number> {
  const offset = await client.retrying(`list the offsets of ${topic}/${partition}`, async () => {
    const connection = await client.connectionTo(await client.leaderOf(topic, partition));
    const wanted = { partitionIndex: partition, currentLeaderEpoch: -1, timestamp: BigInt(timeMs) };
    const topics = [{ name: topic, partitions: [wanted] }];
    const isolation = isReadCommitted ? 1 : 0;
    const response = await listOffsetsV7.api.async(connection, -1, isolation, topics);
    return Number(response.topics[0]?.partitions[0]?.offset);
  });
  if (offset >= 0) return offset;
  return offsetAt(client, { topic, partition }, LATEST, isReadCommitted);
}

export interface CommittedOffset {
  readonly offset: number;
  readonly metadata: string;
}

/** Returns a group's committed offset, if any. Offsets in open transactions are ignored. */
export async function committedOffset(
  client: KafkaClient,
  group: string,
  { topic, partition }: TopicPartition,
): Promise<CommittedOffset | undefined> {
  return client.retrying(`fetch the offset of group ${group}`, async () => {
    const connection = await client.coordinatorOf("GROUP", group);
    const topics = [{ name: topic, partitionIndexes: [partition] }];
    const wanted = [{ groupId: group, memberId: null, memberEpoch: -1, topics }];
    const response = await offsetFetchV8.api.async(connection, wanted, false);
    const found = response.groups[0]?.topics[0]?.partitions[0];
    if (!found || found.committedOffset < 0n) return undefined;
    return { offset: Number(found.committedOffset), metadata: found.metadata ?? "" };
  });
}

/** Groups offsets by topic, in the format of the commit requests. */
export function offsetsByTopic(
  offsets: ReadonlyMap<TopicPartition, number>,
  metadata: string | null = null,
): OffsetsOfTopic[] {
  const topics = new Map<string, OffsetsOfTopic>();
  for (const [{ topic, partition }, offset] of offsets) {
    const entry = topics.getOrInsert(topic, { name: topic, partitions: [] });
    entry.partitions.push({
      partitionIndex: partition,
      committedOffset: BigInt(offset),
      committedLeaderEpoch: -1,
      committedMetadata: metadata,
    });
  }
  return [...topics.values()];
}

interface OffsetsOfTopic {
  readonly name: string;
  readonly partitions: {
    readonly partitionIndex: number;
    readonly committedOffset: bigint;
    readonly committedLeaderEpoch: number;
    readonly committedMetadata: string | null;
  }[];
}

/** Commits offsets for a group that has no members, so that tools can show its lag. */
export async function commitOffsets(
  client: KafkaClient,
  group: string,
  offsets: ReadonlyMap<TopicPartition, number>,
): Promise<void> {
  await client.retrying(`commit the offsets of group ${group}`, async () => {
    const connection = await client.coordinatorOf("GROUP", group);
    await offsetCommitV8.api.async(connection, group, -1, "", null, offsetsByTopic(offsets));
  });
}

/**
 * Commits an offset that is retained for `retentionMs`, regardless of the brokers'
 * `offsets.retention.minutes`. OffsetCommit has a retention field up to version 4, which brokers
 * still honor after KIP-211. Does nothing if the brokers no longer support that version.
 */
export async function commitLastingOffset(
  client: KafkaClient,
  group: string,
  place: TopicPartition,
  offset: CommittedOffset,
  retentionMs: number,
): Promise<void> {
  await client.retrying(`commit the offset of group ${group}`, async () => {
    if (!(await client.supports(lastingCommit.key, lastingCommit.version))) return;
    const connection = await client.coordinatorOf("GROUP", group);
    await lastingCommit.async(connection, group, place, offset, retentionMs);
  });
}

const OFFSET_COMMIT_API_KEY = 8;

/** OffsetCommit version 4 for one partition. The client library's request has no retention. */
const lastingCommit = createAPI<[string, TopicPartition, CommittedOffset, number], void>(
  OFFSET_COMMIT_API_KEY,
  4,
  (
    group: string,
    { topic, partition }: TopicPartition,
    { offset, metadata }: CommittedOffset,
    retentionMs: number,
  ) => {
    const writer = Writer.create().appendString(group, false).appendInt32(-1);
    writer.appendString("", false).appendInt64(BigInt(retentionMs));
    writer.appendInt32(1).appendString(topic, false);
    writer.appendInt32(1).appendInt32(partition).appendInt64(BigInt(offset));
    return writer.appendString(metadata, false);
  },
  (_, apiKey, apiVersion, reader) => {
    // Skip the throttle time, the topic and the partition.
    reader.readInt32();
    reader.readInt32();
    reader.readString(false);
    reader.readInt32();
    reader.readInt32();
    const code = reader.readInt16();
    if (code !== 0) throw new ResponseError(apiKey, apiVersion, { "/": [code, null] }, {});
  },
  false,
  false,
);
