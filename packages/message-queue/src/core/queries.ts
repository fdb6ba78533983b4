import { QueueError } from "../queue-error.ts";
import { DEAD_LETTER_GROUP } from "./dead-letters.ts";
import { jobLagOf, nextOffsetOf } from "./positions.ts";
import {
  keysOf,
  partitionOf,
  type QueueState,
  sizeOf,
  stableOf,
  topicOf,
  type TopicState,
} from "./state.ts";

// The read-only calls of Quorate's clients. Results are copies that share no memory with the state.

export { resolvedDeadLetters } from "./dead-letters.ts";

/** A topic's settings and offsets. */
export interface TopicInfo extends Omit<TopicState, "kafkaConfigs"> {
  /** For each partition: the first retained offset, and the offset after the last readable one. */
  readonly offsets: readonly { readonly start: number; readonly end: number }[];
}

/** A summary of a consumer group. */
export interface GroupInfo {
  readonly name: string;
  /** Number of current members. */
  readonly members: number;
  /** The total lag of the group's partitions. */
  readonly lag: number;
}

/** How far a group is behind in a partition. */
export interface PartitionLag {
  readonly topic: string;
  readonly partition: number;
  /** The next offset that the group reads. */
  readonly offset: number;
  /** Number of running, delayed and retrying jobs that the group has read. */
  readonly jobs: number;
  /** Those jobs plus the unread offsets. */
  readonly lag: number;
}

export function topic(state: QueueState, { name }: { readonly name: string }): TopicInfo {
  const { kafkaConfigs: _, ...found } = topicOf(state, name);
  const partitions = keysOf(found).map((key) => partitionOf(state, key));
  const offsets = partitions.map((each) => ({ start: each.start, end: stableOf(each) }));
  return { ...found, retention: { ...found.retention }, offsets };
}

export function topics(state: QueueState, _none: object): TopicInfo[] {
  return [...state.topics.keys()].toSorted().map((name) => topic(state, { name }));
}

export function groups(state: QueueState, _none: object): GroupInfo[] {
  const names = [...state.groups.keys()].filter((name) => name !== DEAD_LETTER_GROUP);
  return names.toSorted().map((name) => ({
    name,
    members: sizeOf(state.groups.get(name)!),
    lag: lag(state, { name }).reduce((sum, each) => sum + each.lag, 0),
  }));
}

/** Returns the lag in every partition of the group's topics, including unread partitions. */
export function lag(state: QueueState, { name }: { readonly name: string }): PartitionLag[] {
  const group = state.groups.get(name);
  if (!group || name === DEAD_LETTER_GROUP)
    throw new QueueError("unknown-group", `the group ${JSON.stringify(name)} does not exist`);
  const names = new Set([...group.positions.keys()].map((key) => partitionOf(state, key).topic));
  for (const { topics: subscribed } of group.consumers.values())
    for (const each of subscribed) if (state.topics.has(each)) names.add(each);
  const keys = [...names].toSorted().flatMap((each) => keysOf(topicOf(state, each)));
  return keys.map((key) => {
    const partition = partitionOf(state, key);
    const position = group.positions.get(key);
    const offset = Math.max(partition.start, nextOffsetOf(partition, position));
    const jobs = position?.jobs?.size ?? 0;
    const unfinished = jobLagOf(state, group, key);
    return { topic: partition.topic, partition: partition.index, offset, jobs, lag: unfinished };
  });
}
