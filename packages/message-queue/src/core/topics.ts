import { QueueError, requireInteger } from "../queue-error.ts";
import { reassign } from "./consumer-group.ts";
import {
  type BrokerAddress,
  keysOf,
  type PartitionKey,
  partitionOf,
  type QueueState,
  type Step,
  topicOf,
  type TopicSettings,
  type TopicState,
} from "./state.ts";

/** Of all topics together. */
const MAX_PARTITIONS = 10_000;
/** Leaves room in a command of the log, also for what a dead letter adds. */
const LARGEST_MESSAGE_BYTES = 8_000_000;
/** As Kafka has them. */
export const DEFAULT_MESSAGE_BYTES = 1_048_588;
export const DEFAULT_TOMBSTONE_MS = 86_400_000;
export const NEEDS_KEY = "a topic that keeps the last message of each key takes none without a key";
const NAME = /^(?!\.\.?$)[\w.-]{1,249}$/;

interface Wanted extends TopicSettings {
  readonly name: string;
  /** Refuses what would be refused, and changes nothing. */
  readonly isTrial?: boolean;
}

export function requireName(name: string): void {
  if (typeof name === "string" && NAME.test(name)) return;
  const rule = `1 to 249 letters, digits, ".", "_" and "-"`;
  throw new QueueError(
    "invalid-name",
    `a topic's name has ${rule}, unlike ${JSON.stringify(name)}`,
  );
}

export function requireSettings({
  partitions = 1,
  retention = {},
  maxMessageBytes = 1,
}: TopicSettings): void {
  if (!Number.isInteger(partitions) || partitions < 1 || partitions > MAX_PARTITIONS) {
    throw new QueueError(
      "invalid-partitions",
      `a topic has 1 to ${MAX_PARTITIONS} partitions, not ${partitions}`,
    );
  }
  requireInteger("maxMessageBytes", maxMessageBytes, 1, LARGEST_MESSAGE_BYTES);
  const { ageMs = 0, bytes = 0, tombstoneMs = 0, byKey: _, ...others } = retention;
  for (const [name, value] of Object.entries({ ageMs, bytes, tombstoneMs }))
    requireInteger(`retention.${name}`, value, 0);
  if (typeof retention !== "object" || Object.keys(others).length > 0) {
    throw new QueueError(
      "invalid-option",
      "retention has ageMs, bytes, byKey and tombstoneMs only",
    );
  }
}

/** @param wanted with an id that was drawn for it, by which a repetition is known */
export function createTopic({ state }: Step, wanted: Wanted & { readonly id: string }): TopicState {
  const { id, name } = wanted;
  requireName(name);
  // By its ID first, because a restore renames the topics that it has created.
  const known = state.topics.get(state.names.get(id) ?? name);
  if (known?.id === id) return known;
  if (known) throw new QueueError("topic-exists", `there is a topic "${name}" already`);
  const empty = { id, name, partitions: 0, retention: {}, maxMessageBytes: DEFAULT_MESSAGE_BYTES };
  return changed(state, empty, { partitions: 1, ...wanted });
}

export function changeTopic({ state }: Step, wanted: Wanted): TopicState {
  return changed(state, topicOf(state, wanted.name), wanted);
}

function changed(state: QueueState, before: TopicState, wanted: Wanted): TopicState {
  requireSettings(wanted);
  const { id, name } = before;
  const {
    partitions = before.partitions,
    retention = before.retention,
    maxMessageBytes = before.maxMessageBytes,
  } = wanted;
  if (partitions < before.partitions) {
    throw new QueueError(
      "invalid-partitions",
      `"${name}" has ${before.partitions} partitions, and none can be removed`,
    );
  }
  if (state.partitions.size + partitions - before.partitions > MAX_PARTITIONS) {
    throw new QueueError(
      "too-many",
      `all topics together have at most ${MAX_PARTITIONS} partitions`,
    );
  }
  const topic = { id, name, partitions, retention, maxMessageBytes };
  if (wanted.isTrial) return topic;
  state.topics.set(name, topic);
  state.names.set(id, name);
  for (const [index, key] of keysOf(topic).entries()) {
    if (index < before.partitions) continue;
    state.partitions.set(key, {
      topic: name,
      index,
      start: 0,
      end: 0,
      producers: new Map(),
      open: new Map(),
      aborted: [],
    });
  }
  if (partitions > before.partitions) reassignGroups(state, name);
  return topic;
}

export function deleteTopic({ state }: Step, { id }: { readonly id: string }): void {
  const name = state.names.get(id);
  if (name === undefined) return;
  for (const key of keysOf(topicOf(state, name))) state.partitions.delete(key);
  for (const { positions } of state.groups.values()) {
    for (const key of positions.keys()) if (key.startsWith(id)) positions.delete(key);
  }
  state.topics.delete(name);
  state.names.delete(id);
  // They go on counting if it is made again.
  state.forgottenProducer = state.lastProducer;
  reassignGroups(state, name);
}

export function reassignGroups(state: QueueState, topic: string): void {
  for (const group of state.groups.values()) {
    if ([...group.consumers.values()].some(({ topics }) => topics.includes(topic)))
      reassign(state, group);
  }
}

/** Gives up the messages before an offset, or all for -1. Returns the first that is kept. */
export function dropBefore(
  { state }: Step,
  { key, offset }: { readonly key: PartitionKey; readonly offset: number },
): number {
  const partition = partitionOf(state, key);
  if (offset < -1 || offset > partition.end)
    throw new QueueError("out-of-range", `the partition ends at ${partition.end}`);
  partition.start = Math.max(partition.start, offset === -1 ? partition.end : offset);
  partition.aborted = partition.aborted.filter(({ marker }) => marker >= partition.start);
  return partition.start;
}

export function advertise(
  { state }: Step,
  { node, host, port }: BrokerAddress & { readonly node: string },
): void {
  state.brokers.set(node, { host, port });
}
