/**
 * Deduplication and lookup by job ID. Each topic has one table, so an ID is found whichever
 * partition its job went to. An entry maps the digest of an ID to its owner: the latest job that was
 * stored with it. The entry's expiry gives the ID one of three states:
 *
 * | state       | expiry     | names its owner    | rejects duplicates            |
 * | ----------- | ---------- | ------------------ | ----------------------------- |
 * | `in-window` | future     | yes                | yes                           |
 * | `expired`   | past       | until it is pruned | while its owner is unfinished |
 * | `released`  | `RELEASED` | no                 | no                            |
 *
 * A published ID starts in its window, and a restored one as expired. An ID is released when its
 * job is cancelled or replaced. Pruning removes the released entries, and the expired ones that the
 * caller does not retain. Only the caller knows whether a job still holds its ID: see `JobOwners`.
 *
 * The table holds fixed-size binary entries instead of a map of strings, because every checkpoint
 * serializes the whole state: copying bytes keeps that fast with a million IDs.
 */
import {
  keyOf,
  type Partition,
  type PartitionKey,
  partitionOf,
  type QueueState,
  splitKey,
} from "./state.ts";

/** IDs in use per topic. A job with a further ID is rejected. */
export const MAX_JOB_IDS = 1_000_000;
/** An ID is sent and stored as this many bytes of its SHA-256 digest. */
export const DIGEST_BYTES = 16;

/** Field positions in an entry, after the digest. Offsets and times have 48 bits. */
const AT = { flags: 16, partition: 18, offset: 20, expiresAtMs: 26 } as const;
const ENTRY_BYTES = 32;
const LAST_TIME_MS = 2 ** 48 - 1;
/** The expiry of a released ID. */
const RELEASED = 0;
const BUCKETS = 4_096;
/** Minimum time between two scans for expired entries, normally and when the table is full. */
const PRUNE_INTERVAL_MS = 60_000;
const FULL_PRUNE_INTERVAL_MS = 1_000;

/** Properties of a job that its publisher reports, because a command does not decode messages. */
export const JOB_FLAGS = {
  /** The delay is over a minute, so a group at its limit of unfinished jobs defers the job. */
  longDelay: 1,
  /** The job takes the place of an unstarted one with the same ID. */
  replaces: 4,
  /** Set by a restore, which does not know whether the job had `replaces`. */
  restored: 8,
} as const;

type IdState = "in-window" | "expired" | "released";

/** The latest job that was stored with an ID. */
export interface IdOwner {
  readonly location: StoredAt;
  readonly flags: number;
}

/** Decides whether an expired entry stays in the table. */
type Retains = (owner: IdOwner) => boolean;

export interface JobIdTable {
  /** Number of entries, including expired ones that have not been pruned yet. */
  count: number;
  prunedAtMs: number;
  /** Indexed by the first bits of the digest. */
  readonly buckets: Map<number, Bucket>;
}

/** Entries of `ENTRY_BYTES` each, in no order, followed by spare capacity. */
interface Bucket {
  entries: Buffer;
  usedBytes: number;
}

export type StoredAt = readonly [partition: number, offset: number];

/**
 * Returns the topic's table, creating or pruning it if necessary before `added` IDs are added.
 *
 * @param retains Command versions before 5 have none, and retain no expired entry.
 * @param retainsIfFull Replaces `retains` in a full table. Command versions before 7 have none.
 */
export function jobIdsOf(
  state: QueueState,
  topicId: string,
  nowMs: number,
  added: number,
  retains?: Retains,
  retainsIfFull?: Retains,
): JobIdTable {
  const first = partitionOf(state, keyOf(topicId, 0));
  const table = (first.jobIdTable ??= { count: 0, prunedAtMs: nowMs, buckets: new Map() });
  const isFull = (): boolean => table.count + added > MAX_JOB_IDS;
  const intervalMs = isFull() ? FULL_PRUNE_INTERVAL_MS : PRUNE_INTERVAL_MS;
  // A new leader's clock may be behind the previous leader's.
  if (Math.abs(nowMs - table.prunedAtMs) < intervalMs) return table;
  prune(table, nowMs, isFull() ? (retainsIfFull ?? retains) : retains);
  // In versions 5 and 6, a table that is still full retains only the jobs that can be replaced.
  if (retains && !retainsIfFull && isFull())
    prune(table, nowMs, (owner) => (owner.flags & JOB_FLAGS.replaces) !== 0);
  return table;
}

/**
 * Records that the job with this digest is stored at `location`, unless the ID is in its window.
 *
 * @returns The location of the earlier job if the ID is in its window, or `"full"` at the limit.
 */
export function registerJobId(
  table: JobIdTable,
  digest: Buffer,
  [partition, offset]: StoredAt,
  nowMs: number,
  windowMs: number,
  flags: number = 0,
): StoredAt | "registered" | "full" {
  const index = bucketIndexOf(digest);
  const bucket = table.buckets.get(index) ?? { entries: Buffer.alloc(0), usedBytes: 0 };
  let at = positionOf(bucket, digest);
  if (at < bucket.usedBytes) {
    if (stateAt(bucket.entries, at, nowMs) === "in-window") return locationAt(bucket.entries, at);
  } else {
    if (table.count >= MAX_JOB_IDS) return "full";
    at = allocate(bucket);
    table.buckets.set(index, bucket);
    table.count++;
  }
  const expiresAtMs = Math.max(RELEASED, Math.min(nowMs + windowMs, LAST_TIME_MS));
  bucket.entries.set(digest, at);
  bucket.entries.writeUInt16BE(flags, at + AT.flags);
  bucket.entries.writeUInt16BE(partition, at + AT.partition);
  bucket.entries.writeUIntBE(offset, at + AT.offset, 6);
  bucket.entries.writeUIntBE(expiresAtMs, at + AT.expiresAtMs, 6);
  return "registered";
}

export type RestoredJobId = readonly [
  digest: Buffer,
  offset: number,
  timestampMs: number,
  hasLongDelay: boolean,
];

/**
 * Records an ID as expired, unless a later job has it. The job's timestamp serves as the expiry,
 * and orders the jobs of different partitions. Returns false at the limit.
 */
export function restoreJobId(
  state: QueueState,
  key: PartitionKey,
  [digest, offset, timestampMs, hasLongDelay]: RestoredJobId,
  nowMs: number,
): boolean {
  const [topicId, index] = splitKey(key);
  const table = jobIdsOf(state, topicId, nowMs, 0, () => true);
  const expiredAtMs = Math.max(RELEASED + 1, Math.floor(Math.min(timestampMs, nowMs)));
  const entry = entryOf(state, topicId, digest);
  if (entry) {
    const [otherIndex, otherOffset] = locationAt(entry, 0);
    const isLater = index === otherIndex ? offset > otherOffset : expiredAtMs > expiryAt(entry, 0);
    if (!isLater) return true;
    releaseJobId(state, keyOf(topicId, otherIndex), otherOffset, digest);
  }
  const flags = JOB_FLAGS.restored | (hasLongDelay ? JOB_FLAGS.longDelay : 0);
  return registerJobId(table, digest, [index, offset], expiredAtMs, 0, flags) !== "full";
}

/** Returns the location of the job with this digest, if its ID is in its window. */
export function locateJobId(
  state: QueueState,
  topicId: string,
  digest: Buffer,
  nowMs: number,
): StoredAt | undefined {
  const entry = entryOf(state, topicId, digest);
  return entry && stateAt(entry, 0, nowMs) === "in-window" ? locationAt(entry, 0) : undefined;
}

/** Returns the job with this digest, if its ID is in its window or expired. */
export function ownerOfJobId(
  state: QueueState,
  topicId: string,
  digest: Buffer,
): IdOwner | undefined {
  const entry = entryOf(state, topicId, digest);
  return entry && ownerAt(entry, 0);
}

/** Releases the ID of the job at `offset`, unless a later job owns it. */
export function releaseJobId(
  state: QueueState,
  key: PartitionKey,
  offset: number,
  digest: Buffer,
): void {
  const [topicId, index] = splitKey(key);
  const entry = entryOf(state, topicId, digest);
  if (!entry) return;
  const [ownerIndex, ownerOffset] = locationAt(entry, 0);
  if (ownerIndex === index && ownerOffset === offset)
    entry.writeUIntBE(RELEASED, AT.expiresAtMs, 6);
}

/** Frees the expired IDs of a topic to which no more jobs are published. */
export function pruneJobIds(partition: Partition, nowMs: number, retains?: Retains): void {
  if (!partition.jobIdTable) return;
  prune(partition.jobIdTable, nowMs, retains);
  if (partition.jobIdTable.count === 0) delete partition.jobIdTable;
}

/** Returns a view of the bucket that starts at the digest's entry, if it has one. */
function entryOf(state: QueueState, topicId: string, digest: Buffer): Buffer | undefined {
  const { jobIdTable } = partitionOf(state, keyOf(topicId, 0));
  const bucket = jobIdTable?.buckets.get(bucketIndexOf(digest));
  if (!bucket) return undefined;
  const at = positionOf(bucket, digest);
  return at < bucket.usedBytes ? bucket.entries.subarray(at) : undefined;
}

function stateAt(entries: Buffer, at: number, nowMs: number): IdState {
  const expiresAtMs = expiryAt(entries, at);
  if (expiresAtMs > nowMs) return "in-window";
  return expiresAtMs === RELEASED ? "released" : "expired";
}

function expiryAt(entries: Buffer, at: number): number {
  return entries.readUIntBE(at + AT.expiresAtMs, 6);
}

function locationAt(entries: Buffer, at: number): StoredAt {
  return [entries.readUInt16BE(at + AT.partition), entries.readUIntBE(at + AT.offset, 6)];
}

/** Returns undefined if the ID is released. */
function ownerAt(entries: Buffer, at: number): IdOwner | undefined {
  if (expiryAt(entries, at) === RELEASED) return undefined;
  return { location: locationAt(entries, at), flags: entries.readUInt16BE(at + AT.flags) };
}

function bucketIndexOf(digest: Buffer): number {
  return digest.readUInt16BE() % BUCKETS;
}

/** Returns the position of the digest's entry, or `usedBytes` if it has none. */
function positionOf({ entries, usedBytes }: Bucket, digest: Buffer): number {
  // Two bytes rule out almost every entry without a native call. Bytes 0 and 1 select the bucket.
  const third = digest[2];
  const fourth = digest[3];
  for (let at = 0; at < usedBytes; at += ENTRY_BYTES) {
    if (entries[at + 2] !== third || entries[at + 3] !== fourth) continue;
    if (digest.compare(entries, at, at + DIGEST_BYTES) === 0) return at;
  }
  return usedBytes;
}

/** Adds an entry to the bucket and returns its position. */
function allocate(bucket: Bucket): number {
  const at = bucket.usedBytes;
  if (at === bucket.entries.length) {
    const grown = Buffer.alloc(at + ENTRY_BYTES * Math.ceil(2 + at / ENTRY_BYTES / 4));
    grown.set(bucket.entries);
    bucket.entries = grown;
  }
  bucket.usedBytes += ENTRY_BYTES;
  return at;
}

function prune(table: JobIdTable, nowMs: number, retains: Retains | undefined): void {
  table.prunedAtMs = nowMs;
  for (const [index, bucket] of table.buckets) {
    const { entries, usedBytes } = bucket;
    for (let at = usedBytes - ENTRY_BYTES; at >= 0; at -= ENTRY_BYTES) {
      if (stateAt(entries, at, nowMs) === "in-window") continue;
      const owner = retains && ownerAt(entries, at);
      if (owner && retains(owner)) continue;
      // The last entry, which is known to stay, takes the place of the removed one.
      bucket.usedBytes -= ENTRY_BYTES;
      entries.copyWithin(at, bucket.usedBytes, bucket.usedBytes + ENTRY_BYTES);
      table.count--;
    }
    if (bucket.usedBytes === 0) table.buckets.delete(index);
    else if (bucket.usedBytes < entries.length / 2)
      bucket.entries = Buffer.alloc(bucket.usedBytes, entries);
  }
}
