import { QueueError } from "../queue-error.ts";
import {
  keysOf,
  partitionOf,
  type QueueState,
  sizeOf,
  stableOf,
  topicOf,
  type TopicState,
} from "./state.ts";

// All that our own clients ask of the state. The answers share nothing with it.

export interface TopicInfo extends TopicState {
  /** Of each partition: the first offset that is kept, and the one behind the last that can be read. */
  readonly offsets: readonly { readonly start: number; readonly end: number }[];
}

export interface GroupInfo {
  readonly name: string;
  readonly members: number;
  /** Of all its partitions together. */
  readonly lag: number;
}

/** How far a group is behind in a partition. */
export interface PartitionLag {
  readonly topic: string;
  readonly partition: number;
  /** Where it goes on. */
  readonly offset: number;
  /** Jobs before that which run, or wait for their time. */
  readonly jobs: number;
  /** These, and the offsets from there to the end. */
  readonly lag: number;
}

export function topic(state: QueueState, { name }: { readonly name: string }): TopicInfo {
  const found = topicOf(state, name);
  const partitions = keysOf(found).map((key) => partitionOf(state, key));
  const offsets = partitions.map((each) => ({ start: each.start, end: stableOf(each) }));
  return { ...found, retention: { ...found.retention }, offsets };
}

export function topics(state: QueueState, _none: object): TopicInfo[] {
  return [...state.topics.keys()].toSorted().map((name) => topic(state, { name }));
}

export function groups(state: QueueState, _none: object): GroupInfo[] {
  return [...state.groups.keys()].toSorted().map((name) => ({
    name,
    members: sizeOf(state.groups.get(name)!),
    lag: lag(state, { name }).reduce((sum, each) => sum + each.lag, 0),
  }));
}

/** In all partitions of the topics that it reads, also those that it has not come to. */
export function lag(state: QueueState, { name }: { readonly name: string }): PartitionLag[] {
  const group = state.groups.get(name);
  if (!group) throw new QueueError("unknown-group", `there is no group ${JSON.stringify(name)}`);
  const known = [
    ...group.positions.keys(),
    ...[...group.consumers.values()].flatMap(({ target }) => target),
  ];
  const names = new Set(known.map((key) => partitionOf(state, key).topic));
  const keys = [...names].toSorted().flatMap((each) => keysOf(topicOf(state, each)));
  return keys.map((key) => {
    const partition = partitionOf(state, key);
    const position = group.positions.get(key);
    const offset = Math.max(partition.start, position?.offset ?? 0);
    const jobs = position?.jobs?.size ?? 0;
    const unread = Math.max(0, stableOf(partition) - offset);
    return { topic: partition.topic, partition: partition.index, offset, jobs, lag: jobs + unread };
  });
}
