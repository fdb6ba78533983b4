// A group's position in a partition: the next offset to read, and the unfinished jobs before it.
// Kafka clients set positions with `commitOffsets`. Quorate's subscribers lease a partition with
// `take` and then report their progress with `advance`. So did the workers in old logs.
// Branches on a command's `version` keep its earlier effect, so that an older log replays the same.
import { QueueError } from "../queue-error.ts";
import { recordBuried } from "./buried-jobs.ts";
import { type Identity, requireGeneration } from "./classic-group.ts";
import { DEAD_LETTER_GROUP, defaultDeadLetterTopic, markAsNamed } from "./dead-letters.ts";
import { countReplaced } from "./replaced-ranges.ts";
import {
  type Group,
  groupOf,
  type JobState,
  keyOf,
  keysOf,
  type Partition,
  type PartitionKey,
  partitionOf,
  type Position,
  type QueueState,
  sizeOf,
  stableOf,
  type Step,
  topicOf,
} from "./state.ts";
import { hasJobsIn } from "./worker-groups.ts";

/** KafkaJS and Sarama commit this offset to reset a group to the end of a partition. */
const RESET_TO_LATEST = -1;

/** A Kafka client's offset commit. */
export interface Commit extends Identity {
  /** The member's epoch, or -1 for a commit from outside a group that has no members. */
  readonly epoch: number;
  readonly positions: ReadonlyMap<PartitionKey, Position>;
}

export function commitOffsets(step: Step, commit: Commit): void {
  rejectReserved(commit.group);
  const group = groupOf(step.state, commit.group);
  if (commit.epoch >= 0 || sizeOf(group) > 0) requireCommitter(group, commit);
  if (group.phase === "CompletingRebalance")
    throw new QueueError("rebalancing", "the member has no assignment yet");
  storePositions(step, group, commit.positions);
}

/** @throws {QueueError} unless the committer is a member that may commit these partitions. */
export function requireCommitter(group: Group, commit: Commit): void {
  const consumer = group.consumers.get(commit.member);
  if (!consumer) return void requireGeneration(group, commit);
  const wasHeld = (key: PartitionKey): boolean =>
    (consumer.held.get(key) ?? Infinity) <= commit.epoch;
  if (commit.epoch === consumer.epoch || [...commit.positions.keys()].every(wasHeld)) return;
  throw new QueueError("old-epoch", `the member is in epoch ${consumer.epoch}`);
}

/** Applies the offsets that a Kafka client has committed, except those of deleted topics. */
export function storePositions(
  { state, version }: Step,
  group: Group,
  positions: Commit["positions"],
): void {
  for (const [key, committed] of positions) {
    const partition = state.partitions.get(key);
    if (!partition) continue;
    const previous = group.positions.get(key);
    group.positions.set(key, version < 2 ? committed : afterCommit(partition, previous, committed));
  }
}

/**
 * Kafka clients cannot see jobs, so a commit never completes one. Only the jobs at or after the new
 * offset are removed, because the group will read their messages again.
 */
function afterCommit(
  partition: Partition,
  previous: Position | undefined,
  { offset, metadata }: Position,
): Position {
  const position: Position = { offset, metadata };
  if (offset < 0)
    position.resetOffset = offset === RESET_TO_LATEST ? stableOf(partition) : partition.start;
  const next = nextOffsetOf(partition, position);
  if (previous?.cancelled) position.cancelled = previous.cancelled;
  if (previous?.ahead && previous.offset === offset) position.ahead = previous.ahead;
  // The offset up to which the group has read. Jobs and dead letters from there on are dropped.
  const read = position.ahead?.offset ?? next;
  if (previous?.firstOffset) position.firstOffset = Math.min(previous.firstOffset, next);
  if (previous?.buried) {
    const offsets = previous.buried.offsets.filter((each) => each < read);
    position.buried = { ...previous.buried, offsets };
  }
  for (const [jobOffset, job] of previous?.jobs ?? [])
    if (jobOffset < read) (position.jobs ??= new Map()).set(jobOffset, job);
  return position;
}

/** Returns the offset at which a group resumes. Retention may have removed it. */
export function nextOffsetOf(partition: Partition, position: Position | undefined): number {
  if (position && position.offset >= 0) return position.offset;
  return position?.resetOffset ?? partition.start;
}

/** Removes a group's positions. The caller has checked that no member reads these partitions. */
export function deleteOffsets(
  { state }: Step,
  { group, keys }: { readonly group: string; readonly keys: readonly PartitionKey[] },
): void {
  rejectReserved(group);
  for (const key of keys) state.groups.get(group)?.positions.delete(key);
}

/** Deletes a group with its positions and jobs. Returns whether it existed. */
export function deleteGroup({ state }: Step, { group: name }: { readonly group: string }): boolean {
  rejectReserved(name);
  const group = state.groups.get(name);
  if (group && sizeOf(group) > 0) {
    const message = `the group ${JSON.stringify(name)} has members; stop them before deleting it`;
    throw new QueueError("group-in-use", message);
  }
  return state.groups.delete(name);
}

function rejectReserved(group: string): void {
  if (group !== DEAD_LETTER_GROUP) return;
  throw new QueueError("invalid-name", `the group name "${group}" is reserved`);
}

/** One period in which a member owns a partition. Commands of an earlier lease are rejected. */
export interface Lease {
  readonly group: string;
  readonly member: string;
  readonly key: PartitionKey;
  /** A random ID, generated by the member. */
  readonly lease: string;
}

interface LeaseRequest extends Lease {
  readonly from: "earliest" | "latest";
}

/** Starts a lease, and returns the position at which the member resumes. */
export function take({ state, version }: Step, lease: LeaseRequest): Position {
  const { positions } = requireHolder(state, lease);
  const partition = partitionOf(state, lease.key);
  if (lease.from === "latest" && !positions.has(lease.key)) {
    const keys = version < 2 ? [lease.key] : keysOf(topicOf(state, partition.topic));
    startAtEnd(state, positions, keys);
  }
  const position = positions.get(lease.key) ?? { offset: partition.start, metadata: "" };
  if (version >= 2) {
    position.offset = nextOffsetOf(partition, position);
    delete position.resetOffset;
  }
  if (position.lease !== lease.lease) position.change = 0;
  position.lease = lease.lease;
  positions.set(lease.key, position);
  return position;
}

/**
 * Positions a group that is new to a topic at the end of all its partitions, atomically. A partition
 * that has no position afterwards was added later, so the group reads it from the start.
 */
export function startAtEnd(
  state: QueueState,
  positions: Group["positions"],
  keys: readonly PartitionKey[],
): void {
  if (keys.some((key) => positions.has(key))) return;
  for (const key of keys)
    positions.set(key, { offset: stableOf(partitionOf(state, key)), metadata: "" });
}

export interface Progress {
  /** Every message before this offset is processed or is an unfinished job. */
  readonly offset: number;
  /** Only in old logs: the jobs that have changed, by offset. `null` marks a job as finished. */
  readonly jobs?: ReadonlyMap<number, JobState | null>;
}

/** Records a member's progress. `change` increases within a lease, so duplicates have no effect. */
export function advance(
  { state }: Step,
  progress: Lease & Progress & { readonly change: number },
): void {
  const position = requireLease(state, progress);
  if (progress.change <= (position.change ?? 0)) return;
  position.change = progress.change;
  position.offset = progress.offset;
  for (const [offset, job] of progress.jobs ?? []) {
    if (job) (position.jobs ??= new Map()).set(offset, job);
    else position.jobs?.delete(offset);
  }
}

export interface DeadLetterBatch {
  /** The job's partition and offset. */
  readonly key: PartitionKey;
  readonly offset: number;
  /** The dead-letter topic. */
  readonly topic: string;
  /** A batch of one record. */
  readonly batch: Buffer;
}

/** Same as `buryJob`, for a worker that owned the partition. Only old logs have this command. */
export function bury(step: Step, letter: Lease & DeadLetterBatch): void {
  storeDeadLetter(step, requireLease(step.state, letter), letter);
}

/** Finishes a job and appends its dead letter, unless it has finished already. */
export function storeDeadLetter(
  step: Step,
  position: Position | undefined,
  letter: DeadLetterBatch,
): void {
  const { state } = step;
  const { id, partitions } = topicOf(state, letter.topic);
  const origin = partitionOf(state, letter.key);
  const key = keyOf(id, origin.index % partitions);
  if (!position?.jobs?.delete(letter.offset)) return;
  if (step.version >= 5) recordBuried(position, letter.offset);
  if (letter.topic !== defaultDeadLetterTopic(origin.topic)) markAsNamed(state, key);
  step.store(key, partitionOf(state, key).end++, letter.batch);
}

/** Returns the number of offsets that a group has yet to read, without cancelled and replaced jobs. */
export function unreadOf(partition: Partition, position: Position | undefined): number {
  const next = Math.max(partition.start, nextOffsetOf(partition, position));
  const ahead = Math.max(next, position?.ahead?.offset ?? 0);
  // Unread are all messages from `ahead` on, and those with a long delay between `next` and
  // `ahead`, which a group at its limit of jobs has skipped.
  let unread = Math.max(0, stableOf(partition) - ahead) + deferredOf(partition, position);
  unread -= countReplaced(partition, ahead, stableOf(partition)).all;
  for (const [offset, hasLongDelay] of position?.cancelled ?? [])
    if (offset >= (hasLongDelay ? next : ahead)) unread--;
  return unread;
}

/** Returns the number of jobs that a group has read past, without the replaced ones. */
export function deferredOf(partition: Partition, position: Position | undefined): number {
  if (!position?.ahead) return 0;
  const { offset, deferred } = position.ahead;
  return Math.max(0, deferred - countReplaced(partition, position.offset, offset).longDelays);
}

/** Returns the number of a group's unfinished jobs in a partition, whether read or not. */
export function jobLagOf(state: QueueState, { positions }: Group, key: PartitionKey): number {
  const position = positions.get(key);
  return (position?.jobs?.size ?? 0) + unreadOf(partitionOf(state, key), position);
}

export function largestJobLag(state: QueueState, key: PartitionKey): number {
  let largest = 0;
  for (const group of state.groups.values())
    if (hasJobsIn(state, group, key)) largest = Math.max(largest, jobLagOf(state, group, key));
  return largest;
}

/** Returns the oldest job of a partition that a group has not finished. It may still be unread. */
export function oldestJob(
  state: QueueState,
  key: PartitionKey,
): { readonly group: string; readonly offset: number } | undefined {
  const partition = partitionOf(state, key);
  let oldest;
  for (const [name, group] of state.groups) {
    if (!hasJobsIn(state, group, key)) continue;
    const position = group.positions.get(key);
    let offset = nextOffsetOf(partition, position);
    for (const each of position?.jobs?.keys() ?? []) if (each < offset) offset = each;
    // An ordered worker may still run a job that another has finished. Its message must stay,
    // because it has the key whose later jobs must wait.
    for (const { leases } of group.consumers.values()) {
      for (const [leasedKey, each] of leases?.held.values() ?? [])
        if (leasedKey === key && each < offset) offset = each;
    }
    if (offset < (oldest?.offset ?? Infinity)) oldest = { group: name, offset };
  }
  return oldest;
}

function requireHolder(state: QueueState, { group: name, member, key }: Lease): Group {
  const group = state.groups.get(name);
  if (group?.consumers.get(member)?.held.has(key)) return group;
  throw revoked();
}

function requireLease(state: QueueState, lease: Lease): Position {
  const position = requireHolder(state, lease).positions.get(lease.key);
  if (position?.lease === lease.lease) return position;
  throw revoked();
}

function revoked(): QueueError {
  return new QueueError("revoked", "the member no longer owns the partition");
}
