// The commands that restore a backup. `append` cannot do this: it assigns its own offsets, one
// batch at a time, and a backup has gaps where messages were compacted or aborted.
// Topics are restored under temporary names, so no group reads one that is incomplete.
import { QueueError } from "../queue-error.ts";
import { type RestoredJobId, restoreJobId } from "./job-ids.ts";
import { headerOf, splitBatches } from "./record-batch.ts";
import {
  groupOf,
  type JobState,
  keysOf,
  type PartitionKey,
  partitionOf,
  type QueueState,
  type ReadAhead,
  type ReplacedRange,
  type Retention,
  sizeOf,
  splitKey,
  type Step,
  topicOf,
} from "./state.ts";
import { deleteTopic, requireName, requireSettings, reassignGroups } from "./topics.ts";
import { markAsJobs } from "./worker-groups.ts";

/** Returns the name that a topic has until `finishRestore`. */
export function temporaryNameOf(topicId: string): string {
  return `quorate-restore-${topicId}`;
}

export function isBeingRestored({ names }: QueueState, topicId: string): boolean {
  return names.get(topicId) === temporaryNameOf(topicId);
}

interface RestoredBatches {
  readonly key: PartitionKey;
  /** The partition's end before and after this command. */
  readonly from: number;
  readonly end: number;
  /** Concatenated batches, each with its offset. */
  readonly batches: Buffer;
}

/** Stores batches at their original offsets. A duplicate of the command has no effect. */
export function restoreBatches(step: Step, { key, from, end, batches }: RestoredBatches): void {
  const partition = partitionOf(step.state, key);
  if (end <= (partition.restoredEnd ?? 0)) return;
  if (partition.end !== from) {
    const message = `another client published to "${partition.topic}" while it was being restored`;
    throw new QueueError("not-empty", message);
  }
  const split = splitBatches(batches).map((batch) => ({ batch, ...headerOf(batch) }));
  let next = from;
  for (const { offset, span } of split) {
    if (offset < next || offset + span > end)
      throw new QueueError("corrupt", `the restored batch at offset ${offset} is out of order`);
    next = offset + span;
  }
  for (const { batch, offset } of split) step.store(key, offset, batch);
  partition.end = end;
  partition.restoredEnd = end;
}

interface RestoredPosition {
  readonly group: string;
  readonly protocolType: string;
  readonly key: PartitionKey;
  readonly offset: number;
  readonly metadata: string;
  /** Added to the jobs that earlier commands restored. */
  readonly jobs: ReadonlyMap<number, JobState>;
  readonly ahead?: ReadAhead | undefined;
  readonly cancelled?: readonly (readonly [offset: number, hasLongDelay: boolean])[] | undefined;
  /** The topic's final name, if its messages are jobs of the group. */
  readonly jobsOf?: string | undefined;
  readonly firstOffset?: number | undefined;
  readonly isOrdered?: boolean | undefined;
}

/** Sets a group's position. It has no effect after `finishRestore`. */
export function restorePosition({ state, version }: Step, restored: RestoredPosition): void {
  const { key, offset, metadata } = restored;
  partitionOf(state, key);
  if (!isBeingRestored(state, splitKey(key)[0])) return;
  const group = groupOf(state, restored.group);
  if (sizeOf(group) === 0) group.protocolType = restored.protocolType;
  const position = group.positions.getOrInsert(key, { offset, metadata });
  for (const [jobOffset, job] of restored.jobs) (position.jobs ??= new Map()).set(jobOffset, job);
  if (version < 4) return;
  const { ahead, cancelled, jobsOf } = restored;
  if (ahead) position.ahead = { offset: ahead.offset, deferred: ahead.deferred };
  if (cancelled) position.cancelled = new Map(cancelled);
  if (jobsOf !== undefined) markAsJobs(group, jobsOf);
  if (version < 6) return;
  if (restored.firstOffset) position.firstOffset = restored.firstOffset;
  if (jobsOf && restored.isOrdered) (group.orderedTopics ??= new Map()).set(jobsOf, true);
}

/** Sets a partition's replaced messages. It has no effect after `finishRestore`. */
export function restoreReplaced(
  { state }: Step,
  { key, ranges }: { readonly key: PartitionKey; readonly ranges: readonly ReplacedRange[] },
): void {
  const partition = partitionOf(state, key);
  if (isBeingRestored(state, splitKey(key)[0])) partition.replaced = [...ranges];
}

/** Adds job IDs, and returns whether all fit. It has no effect after `finishRestore`. */
export function restoreJobIds(
  { state, atMs }: Step,
  { key, ids }: { readonly key: PartitionKey; readonly ids: readonly RestoredJobId[] },
): boolean {
  partitionOf(state, key);
  if (!isBeingRestored(state, splitKey(key)[0])) return true;
  return ids.map((id) => restoreJobId(state, key, id, atMs)).every(Boolean);
}

interface RestoredTopic {
  readonly id: string;
  readonly name: string;
  /** Set last, so that it removes nothing from an incomplete partition. */
  readonly retention: Retention;
  readonly kafkaConfigs?: ReadonlyMap<string, string> | undefined;
}

/** Atomically gives all restored topics their names, replacing unused topics with those names. */
export function finishRestore(
  step: Step,
  { topics }: { readonly topics: readonly RestoredTopic[] },
): void {
  const { state } = step;
  for (const { id, name, retention } of topics) {
    requireName(name);
    requireSettings({ retention });
    if (!state.names.has(id))
      throw new QueueError("unknown-topic", `"${name}" was deleted during the restore`);
    const existing = state.topics.get(name);
    if (!existing || existing.id === id) continue;
    // The deletion below is safe: no partition has ever assigned an offset.
    if (keysOf(existing).every((key) => partitionOf(state, key).end === 0)) continue;
    throw new QueueError("not-empty", `a client published to "${name}" during the restore`);
  }
  for (const { id, name, retention, kafkaConfigs } of topics) {
    if (!isBeingRestored(state, id)) continue;
    const existing = state.topics.get(name);
    if (existing) deleteTopic(step, existing);
    const topic = {
      ...topicOf(state, temporaryNameOf(id)),
      name,
      retention,
      ...(kafkaConfigs && { kafkaConfigs }),
    };
    state.topics.delete(temporaryNameOf(id));
    state.topics.set(name, topic);
    state.names.set(id, name);
    for (const key of keysOf(topic))
      state.partitions.set(key, { ...partitionOf(state, key), topic: name });
    reassignGroups(state, name);
  }
}
