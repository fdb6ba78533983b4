import { QueueError } from "../queue-error.ts";
import { type Identity, requireGeneration } from "./classic-group.ts";
import {
  type Group,
  groupOf,
  type JobState,
  keyOf,
  type PartitionKey,
  partitionOf,
  type Position,
  type QueueState,
  sizeOf,
  stableOf,
  type Step,
  topicOf,
} from "./state.ts";

/** As Kafka's clients commit: in an epoch, or with -1 from outside a group that has no members. */
export interface Commit extends Identity {
  readonly epoch: number;
  readonly positions: ReadonlyMap<PartitionKey, Position>;
}

export function commitOffsets({ state }: Step, commit: Commit): void {
  const group = groupOf(state, commit.group);
  if (commit.epoch >= 0 || sizeOf(group) > 0) requireCommitter(group, commit);
  if (group.phase === "CompletingRebalance")
    throw new QueueError("rebalancing", "the member has no assignment yet");
  storePositions(state, group, commit.positions);
}

export function requireCommitter(group: Group, commit: Commit): void {
  const consumer = group.consumers.get(commit.member);
  if (!consumer) return void requireGeneration(group, commit);
  const wasHeld = (key: PartitionKey): boolean =>
    (consumer.held.get(key) ?? Infinity) <= commit.epoch;
  if (commit.epoch === consumer.epoch || [...commit.positions.keys()].every(wasHeld)) return;
  throw new QueueError("old-epoch", `the member is in epoch ${consumer.epoch}`);
}

export function storePositions(
  state: QueueState,
  group: Group,
  positions: Commit["positions"],
): void {
  for (const [key, position] of positions)
    if (state.partitions.has(key)) group.positions.set(key, position);
}

/** Removes a group's positions. The caller has checked that no member reads these partitions. */
export function deleteOffsets(
  { state }: Step,
  { group, keys }: { readonly group: string; readonly keys: readonly PartitionKey[] },
): void {
  for (const key of keys) state.groups.get(group)?.positions.delete(key);
}

/** Returns whether it was there. */
export function deleteGroup({ state }: Step, { group: name }: { readonly group: string }): boolean {
  const group = state.groups.get(name);
  if (group && sizeOf(group) > 0)
    throw new QueueError("group-in-use", `the group ${JSON.stringify(name)} has members`);
  return state.groups.delete(name);
}

/** One time that one of our members has a partition. What it sent at an earlier time counts for nothing. */
export interface Lease {
  readonly group: string;
  readonly member: string;
  readonly key: PartitionKey;
  readonly lease: string;
}

/** Begins a lease, and says where to go on. */
export function take(
  { state }: Step,
  lease: Lease & { readonly from: "earliest" | "latest" },
): Position {
  const { positions } = requireHolder(state, lease);
  const partition = partitionOf(state, lease.key);
  const offset = lease.from === "latest" ? stableOf(partition) : partition.start;
  const position = positions.get(lease.key) ?? { offset, metadata: "" };
  if (position.lease !== lease.lease) position.change = 0;
  position.lease = lease.lease;
  positions.set(lease.key, position);
  return position;
}

export interface Progress {
  /** All before it is done, or among the jobs. */
  readonly offset: number;
  /** Those that have changed, by their offsets; null: it is done. */
  readonly jobs?: ReadonlyMap<number, JobState | null>;
}

/** @param progress with a number that rises within its lease */
export function advance(
  { state }: Step,
  progress: Lease & Progress & { readonly change: number },
): void {
  const position = requireLease(state, progress);
  if (progress.change <= position.change!) return;
  position.change = progress.change;
  position.offset = progress.offset;
  for (const [offset, job] of progress.jobs ?? []) {
    if (job) (position.jobs ??= new Map()).set(offset, job);
    else position.jobs?.delete(offset);
  }
}

/** Ends a job and writes its dead letter, a batch of one record: both or neither, and once. */
export function bury(
  step: Step,
  letter: Lease & { readonly offset: number; readonly topic: string; readonly batch: Buffer },
): void {
  const { state } = step;
  const { jobs } = requireLease(state, letter);
  const { id, partitions } = topicOf(state, letter.topic);
  const key = keyOf(id, partitionOf(state, letter.key).index % partitions);
  if (jobs?.delete(letter.offset)) step.store(key, partitionOf(state, key).end++, letter.batch);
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
  return new QueueError("revoked", "the partition is no longer this member's");
}
