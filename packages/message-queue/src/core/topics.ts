import { QueueError, requireInteger } from "../queue-error.ts";
import { reassign } from "./consumer-group.ts";
import { mayHaveKeys } from "./message-keys.ts";
import { jobLagOf, oldestJob } from "./positions.ts";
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
import {
  applyConfigChanges,
  type ConfigChange,
  DEFAULT_MESSAGE_BYTES,
  remainingConfigs,
} from "./topic-configs.ts";
import { hasJobsIn } from "./worker-groups.ts";

export { DEFAULT_TOMBSTONE_MS } from "./topic-configs.ts";

/** Maximum number of partitions in all topics together. */
const MAX_PARTITIONS = 10_000;
/**
 * Upper limit of `maxMessageBytes`. Such a message fits into one log command, including the headers
 * that a dead letter adds.
 */
const LARGEST_MESSAGE_BYTES = 8_000_000;
/** A deleted topic is not created automatically for this long. */
const DELETION_GRACE_MS = 2_000;
export const NEEDS_KEY = "a compacted topic rejects messages without a key";
const NAME = /^(?!\.\.?$)[\w.-]{1,249}$/;

interface Wanted extends TopicSettings {
  readonly name: string;
  /** Validates the change without applying it. */
  readonly isTrial?: boolean;
  /**
   * Changes by a Kafka client. They take precedence over `retention` and `maxMessageBytes`, which
   * are sent too, for nodes of earlier versions.
   */
  readonly configChanges?: readonly ConfigChange[];
  /** Whether configs that `configChanges` omits return to their defaults. */
  readonly resetsConfigs?: boolean;
}

/** @throws {QueueError} `invalid-name` unless Kafka allows this topic name. */
export function requireName(name: string): void {
  if (typeof name === "string" && NAME.test(name)) return;
  const rule = `1 to 249 letters, digits, ".", "_" and "-"`;
  throw new QueueError(
    "invalid-name",
    `a topic name must have ${rule}, not ${JSON.stringify(name)}`,
  );
}

/** @throws {QueueError} `invalid-partitions`, `invalid-option`. */
export function requireSettings(settings: TopicSettings): void {
  if (typeof settings !== "object" || settings === null)
    throw new QueueError("invalid-option", "topic settings must be an object");
  const { partitions = 1, retention = {}, maxMessageBytes = 1 } = settings;
  if (!Number.isInteger(partitions) || partitions < 1 || partitions > MAX_PARTITIONS) {
    throw new QueueError(
      "invalid-partitions",
      `partitions must be an integer from 1 to ${MAX_PARTITIONS}, not ${JSON.stringify(partitions)}`,
    );
  }
  requireInteger("maxMessageBytes", maxMessageBytes, 1, LARGEST_MESSAGE_BYTES);
  const shape = "retention must be an object with only ageMs, bytes, byKey and tombstoneMs";
  if (typeof retention !== "object" || retention === null)
    throw new QueueError("invalid-option", shape);
  const { ageMs = 0, bytes = 0, tombstoneMs = 0, byKey: _, ...others } = retention;
  for (const [name, value] of Object.entries({ ageMs, bytes, tombstoneMs }))
    requireInteger(`retention.${name}`, value, 0);
  const [unknown] = Object.keys(others);
  if (unknown !== undefined)
    throw new QueueError("invalid-option", `${shape}, not ${JSON.stringify(unknown)}`);
}

/** Creates a topic. The caller generates a random `id`, which makes a retry idempotent. */
export function createTopic(step: Step, wanted: Wanted & { readonly id: string }): TopicState {
  const { state } = step;
  const { id, name } = wanted;
  requireName(name);
  // By its ID first, because a restore renames the topics that it has created.
  const known = state.topics.get(state.names.get(id) ?? name);
  if (known?.id === id) return known;
  if (known) throw new QueueError("topic-exists", `the topic "${name}" already exists`);
  const empty = { id, name, partitions: 0, retention: {}, maxMessageBytes: DEFAULT_MESSAGE_BYTES };
  return changed(step, empty, { partitions: 1, ...wanted });
}

/** Replaces the given settings. Partitions can be added but not removed. */
export function changeTopic(step: Step, wanted: Wanted): TopicState {
  return changed(step, topicOf(step.state, wanted.name), wanted);
}

function changed(step: Step, before: TopicState, wanted: Wanted): TopicState {
  const { state } = step;
  requireSettings(wanted);
  const { id, name } = before;
  const { partitions = before.partitions } = wanted;
  const { retention, maxMessageBytes, kafkaConfigs } = settingsAfter(before, wanted);
  requireSettings({ retention, maxMessageBytes });
  if (partitions < before.partitions) {
    throw new QueueError(
      "invalid-partitions",
      `"${name}" has ${before.partitions} partitions, and partitions cannot be removed`,
    );
  }
  if (before.partitions > 0 && partitions > before.partitions && hasOrderedJobs(step, before)) {
    throw new QueueError(
      "group-in-use",
      `"${name}" has keys, and ordered workers or their unfinished jobs, so more partitions would change the order of a key's jobs; stop its publishers, and then its workers once they have finished, or run them with ordered: false`,
    );
  }
  if (state.partitions.size + partitions - before.partitions > MAX_PARTITIONS) {
    throw new QueueError(
      "too-many",
      `all topics together can have at most ${MAX_PARTITIONS} partitions`,
    );
  }
  const topic = {
    id,
    name,
    partitions,
    retention,
    maxMessageBytes,
    ...(kafkaConfigs && { kafkaConfigs }),
  };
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

function hasOrderedJobs({ state, version }: Step, topic: TopicState): boolean {
  const isKeyed = (key: PartitionKey): boolean =>
    mayHaveKeys(partitionOf(state, key), oldestJob(state, key)?.offset ?? Infinity);
  if (version >= 7 && !keysOf(topic).some(isKeyed)) return false;
  return [...state.groups.values()].some((group) => {
    for (const { leases, topics } of group.consumers.values())
      if (leases?.isOrdered && topics.includes(topic.name)) return true;
    if (!group.orderedTopics?.has(topic.name)) return false;
    return keysOf(topic).some(
      (key) => hasJobsIn(state, group, key) && jobLagOf(state, group, key) > 0,
    );
  });
}

function settingsAfter(
  before: TopicState,
  wanted: Wanted,
): Pick<TopicState, "retention" | "maxMessageBytes" | "kafkaConfigs"> {
  if (wanted.configChanges)
    return applyConfigChanges(wanted.resetsConfigs ? {} : before, wanted.configChanges);
  const { retention = before.retention, maxMessageBytes = before.maxMessageBytes } = wanted;
  return { retention, maxMessageBytes, kafkaConfigs: remainingConfigs(before, wanted) };
}

/** Deletes a topic, its messages and all positions in it. Does nothing if the ID is unknown. */
export function deleteTopic(step: Step, { id }: { readonly id: string }): void {
  const { state } = step;
  const name = state.names.get(id);
  if (name === undefined) return;
  if (step.version >= 2) recordDeletion(state, name, step.atMs);
  for (const key of keysOf(topicOf(state, name))) state.partitions.delete(key);
  for (const { positions } of state.groups.values()) {
    for (const key of positions.keys()) if (key.startsWith(id)) positions.delete(key);
  }
  state.topics.delete(name);
  state.names.delete(id);
  // Producers continue their sequence numbers if the topic is created again. Treating them all as
  // evicted lets a new partition accept a first batch that does not start at 0.
  state.forgottenProducer = state.lastProducer;
  reassignGroups(state, name);
}

function recordDeletion(state: QueueState, name: string, atMs: number): void {
  state.deletedTopics ??= new Map();
  for (const other of state.deletedTopics.keys())
    if (!wasJustDeleted(state, other, atMs)) state.deletedTopics.delete(other);
  state.deletedTopics.set(name, atMs);
}

/** Whether a request for this topic probably comes from a client that has not seen its deletion. */
export function wasJustDeleted(state: QueueState, name: string, nowMs: number): boolean {
  return Math.abs(nowMs - (state.deletedTopics?.get(name) ?? Infinity)) < DELETION_GRACE_MS;
}

/** Recomputes the assignment of every group that subscribes to the topic. */
export function reassignGroups(state: QueueState, topic: string): void {
  for (const group of state.groups.values()) {
    if ([...group.consumers.values()].some(({ topics }) => topics.includes(topic)))
      reassign(state, group);
  }
}

/** Deletes the messages before an offset, or all for -1. Returns the new start offset. */
export function dropBefore(
  { state }: Step,
  { key, offset }: { readonly key: PartitionKey; readonly offset: number },
): number {
  const partition = partitionOf(state, key);
  if (offset < -1 || offset > partition.end)
    throw new QueueError(
      "out-of-range",
      `cannot delete up to offset ${offset}: the partition ends at ${partition.end}`,
    );
  partition.start = Math.max(partition.start, offset === -1 ? partition.end : offset);
  partition.aborted = partition.aborted.filter(({ marker }) => marker >= partition.start);
  if (partition.replaced)
    partition.replaced = partition.replaced.filter(([, end]) => end > partition.start);
  return partition.start;
}

/** Records the address at which Kafka clients reach a node. */
export function advertise(
  { state }: Step,
  { node, host, port }: BrokerAddress & { readonly node: string },
): void {
  state.brokers.set(node, { host, port });
}
