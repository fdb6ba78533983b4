// Which groups treat a topic's messages as jobs.
import { QueueError } from "../queue-error.ts";
import {
  type Group,
  keyOf,
  type PartitionKey,
  partitionOf,
  type QueueState,
  splitKey,
  topicOf,
} from "./state.ts";

/** Records that a topic's messages are jobs of the group, even if a Kafka client joins it later. */
export function markAsJobs(group: Group, topic: string): void {
  if (!group.dispatches?.has(topic)) (group.dispatches ??= new Map()).set(topic, 0);
}

/** Whether the messages of a partition's topic are jobs of the group. */
export function hasJobsIn(state: QueueState, group: Group, key: PartitionKey): boolean {
  const { topic } = partitionOf(state, key);
  const { protocolType, positions, consumers, dispatches } = group;
  // A Kafka tool that joins an idle group of workers changes its protocol type.
  if (protocolType !== "worker" && !dispatches?.has(topic)) return false;
  // Workers position their group in every partition, so the first stands for those added later.
  if (positions.has(key) || positions.has(keyOf(splitKey(key)[0], 0))) return true;
  return [...consumers.values()].some(({ topics }) => topics.includes(topic));
}

/** @throws {QueueError} `unknown-group` unless the topic's messages are jobs of the group. */
export function workersOf(state: QueueState, name: string, topic: string): Group {
  const group = state.groups.get(name);
  if (group && hasJobsIn(state, group, keyOf(topicOf(state, topic).id, 0))) return group;
  const problem = `the group ${JSON.stringify(name)} has never had a worker for "${topic}"`;
  throw new QueueError("unknown-group", `${problem}; start one, or pass groups to createTopic`);
}
