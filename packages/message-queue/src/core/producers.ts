// Idempotent producers, as in Kafka. A producer numbers its records per partition, and the
// partition remembers its last batches, so a retried batch is stored once and none overtakes another.
import { QueueError } from "../queue-error.ts";
import {
  DIGEST_BYTES,
  type IdOwner,
  JOB_FLAGS,
  jobIdsOf,
  type StoredAt,
  locateJobId,
  ownerOfJobId,
  pruneJobIds,
  registerJobId,
  releaseJobId,
} from "./job-ids.ts";
import { JobOwners } from "./job-owners.ts";
import { LongDelays } from "./long-delays.ts";
import { largestJobLag } from "./positions.ts";
import {
  type BatchHeader,
  decodeRecords,
  encodeBatch,
  HEADER_BYTES,
  headerOf,
  requireBatch,
} from "./record-batch.ts";
import { isBeingRestored } from "./restore.ts";
import {
  keyOf,
  type Partition,
  type PartitionKey,
  partitionOf,
  type Producer,
  type QueueState,
  sizeOf,
  splitKey,
  type Step,
  topicOf,
} from "./state.ts";
import { requireOngoing } from "./transactions.ts";

/** Batches that a producer may have in flight to one partition. */
const REMEMBERED_BATCHES = 5;
/** Producers per partition. Beyond this, the one that has been idle longest is evicted. */
const MAX_PRODUCERS = 10_000;
const PRODUCER_EXPIRY_MS = 86_400_000;
const TRANSACTIONAL_ID_EXPIRY_MS = 7 * PRODUCER_EXPIRY_MS;
/** Sequence numbers wrap to 0 at this value. */
export const SEQUENCES: number = 2 ** 31;

interface Append {
  readonly key: PartitionKey;
  readonly batch: Buffer;
  readonly transaction?: string | null;
}

interface AppendJobs {
  readonly key: PartitionKey;
  /** An uncompressed batch of an idempotent producer, outside a transaction. */
  readonly batch: Buffer;
  /** The deduplication window of each record, or 0 if the record has no job ID. */
  readonly windowsMs: readonly number[];
  /** The concatenated digests of the job IDs, in the order of their records. */
  readonly digests: Buffer;
  /** The `JOB_FLAGS` of each record. Versions before 5 ignore them. */
  readonly flags?: readonly number[] | undefined;
  /** The delay of each record if it is long, or 0. Versions before 7 ignore them. */
  readonly longDelaysMs?: readonly number[] | undefined;
  /**
   * For each record, the job with the same ID whose handler has published it, or null. Versions
   * before 8 ignore them.
   */
  readonly predecessors?: readonly (StoredAt | null)[] | undefined;
}

interface AppendLimitedJobs extends AppendJobs {
  readonly maxLags: readonly number[];
}

export interface AppendedJobs {
  /** Offset of the first stored record. The other stored records follow without gaps. */
  readonly offset: number;
  /** The records that were not stored, by index. */
  readonly skipped: ReadonlyMap<number, Skipped>;
  /** The indexes of the records that have replaced a job, if any. */
  readonly replacements?: readonly number[];
}

/** The earlier job with the same ID, or the limit on IDs, on lag, on replaced ranges or on delays. */
export type Skipped = StoredAt | "full" | "lagging" | "fragmented" | "late";

/** Returns an unused producer ID. */
export function newProducer({ state }: Step, _none: object): number {
  return ++state.lastProducer;
}

/** Stores a batch and returns its first offset. A retried batch gets its original offset. */
export function append(step: Step, { key, batch, transaction }: Append): number {
  const { state } = step;
  const partition = partitionOf(state, key);
  const header = headerOf(batch);
  const { producer, epoch, span, isTransactional } = header;
  const originalOffset = originalOffsetOf(partition, header);
  if (originalOffset !== undefined) return originalOffset;

  requireSize(state, partition, batch);
  if (isTransactional) {
    const { partitions } = requireOngoing(state, { id: transaction ?? "", producer, epoch });
    if (!partitions.has(key))
      throw new QueueError("no-transaction", "the partition was not added to the transaction");
  }
  if (producer >= 0) requireNextSequence(state, partition, header);

  const offset = partition.end;
  partition.end += span;
  step.store(key, offset, batch);
  if (producer < 0) return offset;
  if (isTransactional && !partition.open.has(producer)) partition.open.set(producer, offset);
  rememberBatch(step, partition, header, offset);
  return offset;
}

/** Same as `append`, but leaves out each record whose job ID is in use in the topic. */
export function appendJobs(step: Step, request: AppendJobs): AppendedJobs {
  return appendLimitedJobs(step, { ...request, maxLags: [] });
}

/** Has its own name, so that a node that would ignore `JOB_FLAGS.replaces` rejects it. */
export function replaceJobs(step: Step, request: AppendLimitedJobs): AppendedJobs {
  return appendLimitedJobs(step, request);
}

/** Also leaves out each record whose `maxLag` a group has reached. 0 stands for no limit. */
export function appendLimitedJobs(step: Step, request: AppendLimitedJobs): AppendedJobs {
  const { state, atMs } = step;
  const { key, batch, windowsMs, digests, maxLags } = request;
  const partition = partitionOf(state, key);
  const header = requireJobBatch(request);
  const originalOffset = originalOffsetOf(partition, header);
  if (originalOffset !== undefined) {
    // A publisher has one batch in flight per partition, so it only awaits the last result.
    const { skipped = new Map(), replacements } = partition.producers.get(header.producer) ?? {};
    return { offset: originalOffset, skipped, ...(replacements && { replacements }) };
  }
  requireSize(state, partition, batch);
  requireNextSequence(state, partition, header);

  const [topicId] = splitKey(key);
  const owners = new JobOwners(state, topicId);
  /** Whether the ID is free after its window, even if the job is unfinished. */
  const yieldsId = (owner: IdOwner, predecessor?: StoredAt | null): boolean =>
    step.version >= 8 &&
    (isSameJob(owner.location, predecessor) || owners.isLeftToIdleGroups(owner));
  const holdsId =
    step.version >= 7 ? (owner: IdOwner) => owners.holdsId(owner) && !yieldsId(owner) : undefined;
  const added = digests.length / DIGEST_BYTES;
  const table = jobIdsOf(state, topicId, atMs, added, retainsOf(step, key), holdsId);
  const longDelaysMs = step.version >= 7 ? request.longDelaysMs : undefined;
  const delays = longDelaysMs && new LongDelays(state, key, atMs);
  const offset = partition.end;
  const skipped = new Map<number, Skipped>();
  const replacements: number[] = [];
  let lag = maxLags.some(Boolean) ? largestJobLag(state, key) : 0;

  /** Returns the reason for which a record must not be stored, if any. */
  const admit = (index: number, digest: Buffer | undefined): Skipped | undefined => {
    const isLagging = lag + index - skipped.size >= (maxLags[index] || Infinity);
    const delayMs = longDelaysMs?.[index];
    const late = delayMs && delays?.wouldStartLate(atMs + delayMs) ? "late" : undefined;
    const limit = isLagging ? "lagging" : late;
    if (!digest) return limit;
    const flags = step.version >= 5 ? (request.flags?.[index] ?? 0) : 0;
    const owner = ownerOfJobId(state, topicId, digest);
    const replaces = (flags & JOB_FLAGS.replaces) !== 0;
    const isHeld = owner && !yieldsId(owner, request.predecessors?.[index]);
    if (owner && replaces && owners.isUnstarted(owner)) {
      if (late) return late;
      const [oldIndex, oldOffset] = owner.location;
      if (!owners.withdraw(step, owner)) return "fragmented";
      releaseJobId(state, keyOf(topicId, oldIndex), oldOffset, digest);
      replacements.push(index);
      if (oldIndex === partition.index) lag--;
    } else if (isHeld && replaces && owners.mayBeUnfinished(owner)) {
      // A worker may have held the old job, so it stays, and the new one counts as its duplicate.
      return owner.location;
    } else if (isHeld && holdsId?.(owner)) {
      return owner.location;
    } else if (limit) {
      return locateJobId(state, topicId, digest, atMs) ?? limit;
    }
    const location = [partition.index, offset + index - skipped.size] as const;
    const result = registerJobId(table, digest, location, atMs, windowsMs[index]!, flags);
    return result === "registered" ? undefined : result;
  };

  let digestAt = 0;
  for (const [index, windowMs] of windowsMs.entries()) {
    const digest =
      windowMs > 0 ? digests.subarray(digestAt, (digestAt += DIGEST_BYTES)) : undefined;
    const reason = admit(index, digest);
    if (reason) skipped.set(index, reason);
    else if (longDelaysMs?.[index]) delays?.add(atMs + longDelaysMs[index]);
  }
  partition.end += header.span - skipped.size;
  if (partition.end > offset) step.store(key, offset, withoutRecords(batch, skipped));
  const details = {
    ...(skipped.size > 0 && { skipped }),
    ...(replacements.length > 0 && { replacements }),
  };
  rememberBatch(step, partition, header, offset, details);
  return { offset, skipped, ...details };
}

function isSameJob([partition, offset]: StoredAt, other?: StoredAt | null): boolean {
  return other?.[0] === partition && other[1] === offset;
}

/** From version 5 on, an expired ID stays until its job has finished. */
function retainsOf(
  { state, version }: Step,
  key: PartitionKey,
): ((owner: IdOwner) => boolean) | undefined {
  if (version < 5) return undefined;
  // The group that still needs a job may not have been restored yet.
  if (isBeingRestored(state, splitKey(key)[0])) return () => true;
  const owners = new JobOwners(state, splitKey(key)[0]);
  return (owner) => owners.mayBeUnfinished(owner);
}

function requireJobBatch({ batch, windowsMs, digests }: AppendJobs): BatchHeader {
  const isWellFormed =
    batch instanceof Uint8Array &&
    digests instanceof Uint8Array &&
    Array.isArray(windowsMs) &&
    windowsMs.every((windowMs) => Number.isSafeInteger(windowMs) && windowMs >= 0) &&
    windowsMs.filter((windowMs) => windowMs > 0).length * DIGEST_BYTES === digests.length;
  if (isWellFormed) {
    requireBatch(batch);
    const header = headerOf(batch);
    const isPlain = header.codec === 0 && !header.isTransactional && header.producer >= 0;
    if (isPlain && header.span === windowsMs.length) return header;
  }
  throw new QueueError("corrupt", "the job IDs of the request do not match its batch");
}

function withoutRecords(batch: Buffer, skipped: AppendedJobs["skipped"]): Buffer {
  if (skipped.size === 0) return batch;
  const records = decodeRecords(batch, batch.subarray(HEADER_BYTES));
  return encodeBatch(records.filter((_, index) => !skipped.has(index)));
}

function requireSize(state: QueueState, { topic }: Partition, batch: Buffer): void {
  const { maxMessageBytes } = topicOf(state, topic);
  if (batch.length > maxMessageBytes) throw tooLarge(topic, maxMessageBytes, batch.length);
}

/** Returns the error for a message or batch that exceeds its topic's `maxMessageBytes`. */
export function tooLarge(topic: string, maxBytes: number, bytes: number): QueueError {
  return new QueueError(
    "too-large",
    `topic "${topic}" accepts messages of up to ${maxBytes} bytes (maxMessageBytes), not ${bytes}`,
  );
}

/** Returns the offset that the batch got when it first arrived, or `undefined` if it is new. */
function originalOffsetOf(
  { producers }: Partition,
  { producer, epoch, sequence, span }: BatchHeader,
): number | undefined {
  const known = producers.get(producer);
  if (known?.epoch !== epoch) return undefined;
  return known.batches.find((each) => each[0] === sequence && each[1] === span)?.[2];
}

function requireNextSequence(
  state: QueueState,
  { producers }: Partition,
  { producer, epoch, sequence }: BatchHeader,
): void {
  const known = producers.get(producer);
  // The producer may have been evicted, in which case its next sequence number is unknown.
  if (!known && producer <= state.forgottenProducer) return;
  if (known && epoch < known.epoch)
    throw new QueueError("fenced-producer", "the producer was fenced by a newer epoch");
  const last = known?.epoch === epoch ? known.batches.at(-1) : undefined;
  const expected = last ? (last[0] + last[1]) % SEQUENCES : 0;
  if (sequence !== expected)
    throw new QueueError(
      "out-of-sequence",
      `expected sequence number ${expected} from the producer, not ${sequence}`,
    );
}

function rememberBatch(
  { state, atMs }: Step,
  partition: Partition,
  { producer, epoch, sequence, span }: BatchHeader,
  offset: number,
  details?: Pick<Producer, "skipped" | "replacements">,
): void {
  const { producers } = partition;
  const known = producers.get(producer);
  const batches = known?.epoch === epoch ? known.batches : [];
  if (batches.push([sequence, span, offset]) > REMEMBERED_BATCHES) batches.shift();
  const updated = { epoch, batches, atMs, ...details };
  // Reinserting keeps the map ordered by the time of the last write.
  producers.delete(producer);
  producers.set(producer, updated);
  if (producers.size > MAX_PRODUCERS)
    evictProducer(state, partition, producers.keys().next().value!);
}

function evictProducer(state: QueueState, partition: Partition, producer: number): void {
  partition.producers.delete(producer);
  state.forgottenProducer = Math.min(
    state.lastProducer,
    Math.max(state.forgottenProducer, producer),
  );
}

/** Removes idle producers and transactional IDs, expired job IDs, and empty groups. */
export function forgetIdle(step: Step, _none: object): void {
  const { state, atMs } = step;
  for (const [key, partition] of state.partitions) {
    pruneJobIds(partition, atMs, retainsOf(step, key));
    for (const [id, producer] of partition.producers) {
      if (atMs - producer.atMs > PRODUCER_EXPIRY_MS) evictProducer(state, partition, id);
    }
  }
  const groupsInTransactions = new Set<string>();
  for (const [id, { phase, offsets, atMs: usedAtMs }] of state.transactions) {
    for (const group of offsets.keys()) groupsInTransactions.add(group);
    if (phase !== "Ongoing" && atMs - usedAtMs > TRANSACTIONAL_ID_EXPIRY_MS)
      state.transactions.delete(id);
  }
  for (const [name, group] of state.groups) {
    const isEmpty = sizeOf(group) + group.positions.size === 0;
    if (isEmpty && !groupsInTransactions.has(name)) state.groups.delete(name);
  }
}
