// Reports on a group's jobs. Whether an unread message is delayed shows only in the message, so
// these calls read from the leader's files.
import type { Broker } from "../broker.ts";
import { headersOf, newJobOf } from "../client/messages.ts";
import { wasBuried } from "../core/buried-jobs.ts";
import { locateJobId, ownerOfJobId, type StoredAt } from "../core/job-ids.ts";
import { leasesOn } from "../core/job-leases.ts";
import { JobOwners } from "../core/job-owners.ts";
import { isUnfinished } from "../core/job-reading.ts";
import { attemptsOf, dueAtMsOf, remainingWaitMs } from "../core/job-state.ts";
import { deferredOf, nextOffsetOf } from "../core/positions.ts";
import type { StoredRecord } from "../core/record-batch.ts";
import { countReplaced, isReplaced, nextUnreplaced } from "../core/replaced-ranges.ts";
import {
  type JobState,
  keyOf,
  keysOf,
  type Partition,
  type PartitionKey,
  partitionOf,
  type Position,
  stableOf,
  topicOf,
} from "../core/state.ts";
import { workersOf } from "../core/worker-groups.ts";
import { RETRY_GROUP_HEADER } from "../records.ts";
import { JobReader } from "./job-reader.ts";

/** The unfinished jobs of a group in a topic. */
export interface JobCounts {
  /** Jobs that are due, and wait for a free slot or for their key. */
  readonly waiting: number;
  readonly running: number;
  /** Jobs whose `delayMs` has not passed. */
  readonly delayed: number;
  /** Jobs that have failed, and whose next attempt is not due yet. */
  readonly retrying: number;
  /** Time since the oldest waiting job became due, or since its `timestampMs`. 0 if none waits. */
  readonly oldestWaitingMs: number;
}

type UnfinishedState = Exclude<keyof JobCounts, "oldestWaitingMs">;

export interface FoundJob {
  readonly key: PartitionKey;
  readonly record: Omit<StoredRecord, "bytes">;
  readonly state: UnfinishedState | "cancelled" | "finished";
  /** Absent if the job has ended. */
  readonly job?: JobState;
  /** Present if the job has finished, and it is known how. */
  readonly deadLettered?: boolean | undefined;
}

interface Scope {
  readonly group: string;
  readonly topic: string;
}

export type JobLookupCalls = {
  countJobs(_: unknown, scope: Scope): JobCounts;
  findJob(_: unknown, wanted: Scope & JobAddress): FoundJob | undefined;
};

/** A location, or the digest of a job ID. */
interface JobAddress {
  readonly location?: readonly [partition: number, offset: number];
  readonly digest?: Buffer;
}

/** Pages of up to 256 KiB that one count reads. Further unread messages count as waiting. */
const MAX_COUNTED_PAGES = 32;

/** The reader of each node's last lookup. Lookups in bulk are mostly for neighboring messages. */
const lastReaders = new WeakMap<Broker, { readonly group: string; readonly reader: JobReader }>();

function readerOf(broker: Broker, group: string): JobReader {
  const last = lastReaders.get(broker);
  const reader = last?.group === group ? last.reader : new JobReader(broker, group);
  lastReaders.set(broker, { group, reader });
  return reader;
}

export async function findJob(
  broker: Broker,
  { group, topic, location, digest }: Scope & JobAddress,
): Promise<FoundJob | undefined> {
  const { id } = topicOf(await broker.current(), topic);
  const { positions } = workersOf(broker.state, group, topic);
  const nowMs = broker.env.clock.wallTime();
  const found = digest ? locate(broker, id, digest, nowMs) : location;
  if (!found) return undefined;
  const [index, offset] = found;
  const key = keyOf(id, index);
  const partition = broker.state.partitions.get(key);
  if (!partition || offset >= stableOf(partition) || isReplaced(partition, offset))
    return undefined;
  const stored = await readerOf(broker, group).recordAt(key, offset);
  if (!stored) return undefined;
  const { bytes: _bytes, ...record } = stored;
  const position = positions.get(key);
  if (position?.cancelled?.has(offset)) return { key, record, state: "cancelled" };
  const job = position?.jobs?.get(offset) ?? newJobOf(record);
  // The job was replaced during the read, so it had not started when the call arrived.
  if (isReplaced(partition, offset)) return { key, record, job, state: stateOf(job, nowMs) };
  if (!isUnfinished(position, offset, job))
    return { key, record, state: "finished", deadLettered: wasBuried(position, offset) };
  const isRunning = runningIn(broker, { group, topic }).get(key)?.has(offset);
  return { key, record, job, state: isRunning ? "running" : stateOf(job, nowMs) };
}

/** An ID names its job within its window, and afterwards until all groups have finished the job. */
function locate(
  { state }: Broker,
  topicId: string,
  digest: Buffer,
  nowMs: number,
): StoredAt | undefined {
  const owner = ownerOfJobId(state, topicId, digest);
  if (owner && new JobOwners(state, topicId).mayBeUnfinished(owner)) return owner.location;
  return locateJobId(state, topicId, digest, nowMs);
}

export async function countJobs(broker: Broker, scope: Scope): Promise<JobCounts> {
  const keys = keysOf(topicOf(await broker.current(), scope.topic));
  const { positions } = workersOf(broker.state, scope.group, scope.topic);
  const running = runningIn(broker, scope);
  const tally = new Tally(broker.env.clock.wallTime(), new JobReader(broker, scope.group));
  // All partitions are captured before the first read from a file, so a job that changes its state
  // during those reads is not counted twice.
  const partitions = keys.map((key) => {
    const partition = partitionOf(broker.state, key);
    const position = positions.get(key);
    const next = nextOffsetOf(partition, position);
    const from = Math.max(partition.start, next, position?.ahead?.offset ?? 0);
    const cancelled = new Map([...(position?.cancelled ?? [])].filter(([at]) => at >= next));
    const replaced = partition.replaced?.filter(([, end]) => end > from) ?? [];
    tally.counts.delayed += deferredOf(partition, position);
    const first = tally.addRead(position, running.get(key));
    return { key, first, unread: { from, end: stableOf(partition), cancelled, replaced } };
  });
  for (const { key, first, unread } of partitions) {
    if (first < Infinity) await tally.addAgeOf(key, first);
    await tally.addUnread(key, unread);
  }
  return tally.counts;
}

/** The offsets from `from` up to but not including `end`. */
interface Unread extends Pick<Partition, "replaced"> {
  readonly from: number;
  readonly end: number;
  /** The cancellations from the group's position on, which is before `from` if it has read ahead. */
  readonly cancelled: NonNullable<Position["cancelled"]>;
}

class Tally {
  readonly counts = { waiting: 0, running: 0, delayed: 0, retrying: 0, oldestWaitingMs: 0 };
  readonly #nowMs: number;
  readonly #reader: JobReader;
  #pages = 0;

  constructor(nowMs: number, reader: JobReader) {
    this.#nowMs = nowMs;
    this.#reader = reader;
  }

  /** Returns the lowest offset of a waiting job that has no due time, or Infinity. */
  addRead(position: Position | undefined, running: ReadonlySet<number> | undefined): number {
    let first = Infinity;
    for (const [offset, job] of position?.jobs ?? []) {
      if (running?.has(offset)) this.counts.running++;
      else if (dueAtMsOf(job) !== 0) this.#add(job, dueAtMsOf(job));
      else {
        this.counts.waiting++;
        first = Math.min(first, offset);
      }
    }
    return first;
  }

  async addAgeOf(key: PartitionKey, offset: number): Promise<void> {
    const record = await this.#reader.recordAt(key, offset);
    if (record) this.#waitsSince(publishedAtMsOf(record));
  }

  /** Reads at least one page, so that the age of each partition's first message counts. */
  async addUnread(key: PartitionKey, unread: Unread): Promise<void> {
    const { from, end, cancelled } = unread;
    const first = nextUnreplaced(unread, from);
    let next = first;
    while (next < end && (next === first || this.#pages < MAX_COUNTED_PAGES)) {
      const [page, index] = await this.#reader.pageAt(key, next);
      this.#pages++;
      for (const record of page.records.slice(index)) {
        if (record.offset >= end || cancelled.has(record.offset)) continue;
        if (isReplaced(unread, record.offset)) continue;
        const job = newJobOf(record);
        this.#add(job, Math.max(dueAtMsOf(job), publishedAtMsOf(record)));
      }
      if (page.next <= next) break;
      next = nextUnreplaced(unread, page.next);
    }
    this.counts.waiting += Math.max(0, end - next) - countReplaced(unread, next, end).all;
    // Subtracts the cancelled messages that were counted without being read: the deferred ones,
    // which `countJobs` has added to `delayed`, and those after the last page.
    for (const [offset, hasLongDelay] of cancelled) {
      if (offset < from && hasLongDelay) this.counts.delayed--;
      else if (offset >= next) this.counts.waiting--;
    }
  }

  #add(job: JobState, sinceMs: number): void {
    const state = stateOf(job, this.#nowMs);
    this.counts[state]++;
    if (state === "waiting") this.#waitsSince(sinceMs);
  }

  #waitsSince(sinceMs: number): void {
    const { counts } = this;
    counts.oldestWaitingMs = Math.max(counts.oldestWaitingMs, Math.round(this.#nowMs - sinceMs));
  }
}

/** A retried dead letter has the timestamp of the original, which does not show how long it waits. */
function publishedAtMsOf(record: StoredRecord): number {
  const isRetried = record.headers.length > 0 && RETRY_GROUP_HEADER in headersOf(record);
  return isRetried ? Infinity : record.timestampMs;
}

function stateOf(job: JobState, nowMs: number): Exclude<UnfinishedState, "running"> {
  if (remainingWaitMs(job, nowMs) === 0) return "waiting";
  return attemptsOf(job) === 0 ? "delayed" : "retrying";
}

function runningIn({ state }: Broker, { group, topic }: Scope): Map<PartitionKey, Set<number>> {
  const running = new Map<PartitionKey, Set<number>>();
  for (const { held } of leasesOn(state, group, topic).values()) {
    for (const [key, offset] of held.values())
      running.getOrInsertComputed(key, () => new Set()).add(offset);
  }
  return running;
}
