// Tracks which dead letters have been resolved, that is, retried or discarded. The letters stay in
// their topic. The resolved offsets are stored as positions of a reserved group, so backups include
// them and deleting the topic removes them. Each entry of such a position's `jobs` is one range:
// its key is the first offset, and its value holds the length.
import { QueueError } from "../queue-error.ts";
import { lengthOfRange, storedRange } from "./job-state.ts";
import { headerOf, requireBatch } from "./record-batch.ts";
import {
  firstWhere,
  groupOf,
  type JobState,
  MAX_GROUPS,
  type Partition,
  type PartitionKey,
  partitionOf,
  type QueueState,
  type Step,
} from "./state.ts";
import { hasJobsIn } from "./worker-groups.ts";

/** The reserved group. It never has members, and is not shown to users. */
export const DEAD_LETTER_GROUP = "__quorate_dead_letters";
/** Separate ranges of resolved letters per partition. Adjacent ranges are merged. */
export const MAX_RESOLVED_RANGES = 50_000;
/** Requests per partition whose results are remembered, in case their responses were lost. */
const REMEMBERED_REQUESTS = 32;

/** The metadata of the reserved group's position in a partition that `markAsNamed` has marked. */
const NAMED = "named";

/** From `first` up to but not including `end`. */
export type OffsetRange = readonly [first: number, end: number];

export interface Resolution {
  /** Offset of the dead letter. */
  readonly offset: number;
  /** Absent to discard the letter. */
  readonly retry?: {
    /** A batch of one record, and the partition to store it in. */
    readonly batch: Buffer;
    readonly key: PartitionKey;
    /** The group to which the record is addressed. Versions before 7 ignore it. */
    readonly group?: string | undefined;
  };
}

interface ResolveRequest {
  /** A random ID, by which a repetition of the request is recognized. */
  readonly request: string;
  /** The partition of the dead-letter topic. */
  readonly key: PartitionKey;
  /** In ascending order of their offsets. */
  readonly letters: readonly Resolution[];
}

/** Returns the topic that holds the dead letters of `topic`'s jobs, unless a worker names another. */
export function defaultDeadLetterTopic(topic: string): string {
  return `${topic}.dead`;
}

/**
 * Marks a partition of a dead-letter topic that a worker has named instead of using the default.
 * The topic of its letters' jobs then does not follow from its name, so counting must read them.
 * Only the counts use the mark, so a replica of an earlier version, which does not set it, stays
 * compatible.
 */
export function markAsNamed(state: QueueState, key: PartitionKey): void {
  // The letter must be stored even if no further group can be created.
  if (!state.groups.has(DEAD_LETTER_GROUP) && state.groups.size >= MAX_GROUPS) return;
  const { positions } = groupOf(state, DEAD_LETTER_GROUP);
  positions.set(key, { offset: 0, ...positions.get(key), metadata: NAMED });
}

export function isNamed(state: QueueState, key: PartitionKey): boolean {
  return state.groups.get(DEAD_LETTER_GROUP)?.positions.get(key)?.metadata === NAMED;
}

/** Returns the resolved offsets of a partition that retention has not removed, in order. */
export function resolvedDeadLetters(
  state: QueueState,
  { key }: { readonly key: PartitionKey },
): OffsetRange[] {
  const { start } = partitionOf(state, key);
  const stored = state.groups.get(DEAD_LETTER_GROUP)?.positions.get(key)?.jobs ?? [];
  // Sorted here because a restore may add the ranges in any order.
  return [...stored]
    .map(([first, range]): OffsetRange => [first, first + lengthOfRange(range)])
    .filter(([, end]) => end > start)
    .toSorted((a, b) => a[0] - b[0]);
}

/** Returns the first offset from `offset` on that is in none of the merged, sorted ranges. */
export function nextUnresolved(ranges: readonly OffsetRange[], offset: number): number {
  const range = ranges[firstWhere(ranges, ([, end]) => end > offset)];
  return range && range[0] <= offset ? range[1] : offset;
}

/**
 * Marks letters as resolved and stores their retries, atomically. Letters that are already
 * resolved, or that retention has removed, are skipped.
 *
 * @returns The offsets of the letters that this request resolved.
 */
export function resolveDeadLetters(
  step: Step,
  { request, key, letters }: ResolveRequest,
): readonly number[] {
  const { state } = step;
  const partition = partitionOf(state, key);
  const earlierResult = partition.resolveRequests?.get(request);
  if (earlierResult) return earlierResult;
  requireResolutions(state, partition, letters);

  const before = resolvedDeadLetters(state, { key });
  const open = letters.filter(
    ({ offset }) => offset >= partition.start && nextUnresolved(before, offset) === offset,
  );
  if (open.length === 0) return [];
  if (step.version >= 7) for (const { retry } of open) requireWorkers(state, retry);
  const offsets = open.map(({ offset }) => offset);
  const jobs = mergeRanges([...before, ...offsets.map((each) => [each, each + 1] as const)]);
  if (jobs.size > MAX_RESOLVED_RANGES) {
    throw new QueueError(
      "too-many",
      `partition ${partition.index} of "${partition.topic}" has ${MAX_RESOLVED_RANGES} separate ranges of resolved dead letters; retry or discard the oldest remaining letters first, including those of other topics`,
    );
  }

  const metadata = isNamed(state, key) ? NAMED : "";
  groupOf(state, DEAD_LETTER_GROUP).positions.set(key, { offset: 0, metadata, jobs });
  for (const { retry } of open) {
    if (retry) step.store(retry.key, partitionOf(state, retry.key).end++, retry.batch);
  }
  const requests = (partition.resolveRequests ??= new Map()).set(request, offsets);
  if (requests.size > REMEMBERED_REQUESTS) requests.delete(requests.keys().next().value!);
  return offsets;
}

/** A retry for a deleted group would never run, and its letter would be gone. */
function requireWorkers(state: QueueState, retry: Resolution["retry"]): void {
  if (retry?.group === undefined) return;
  const group = state.groups.get(retry.group);
  if (group && hasJobsIn(state, group, retry.key)) return;
  throw new QueueError(
    "unknown-group",
    `the group ${JSON.stringify(retry.group)} was deleted or has never had a worker for "${partitionOf(state, retry.key).topic}", so a retry would not run; name another group in toGroup (--to-group), or discard the dead letters`,
  );
}

function requireResolutions(
  state: QueueState,
  { end }: Partition,
  letters: readonly Resolution[],
): void {
  const malformed = (): QueueError =>
    new QueueError("corrupt", "the request to resolve dead letters is malformed");
  if (!Array.isArray(letters)) throw malformed();
  let previous = -1;
  for (const letter of letters) {
    if (!Number.isSafeInteger(letter?.offset)) throw malformed();
    const { offset, retry } = letter;
    if (offset <= previous || offset >= end) throw malformed();
    previous = offset;
    if (!retry) continue;
    partitionOf(state, retry.key);
    if (!(retry.batch instanceof Uint8Array)) throw malformed();
    requireBatch(retry.batch);
    if (headerOf(retry.batch).span !== 1) throw malformed();
  }
}

/** Merges adjacent ranges, and returns them in their stored form. The ranges must not overlap. */
function mergeRanges(ranges: readonly OffsetRange[]): Map<number, JobState> {
  const merged = new Map<number, JobState>();
  let mergedFirst = -1;
  let mergedEnd = -1;
  for (const [first, end] of ranges.toSorted((a, b) => a[0] - b[0])) {
    if (first !== mergedEnd) mergedFirst = first;
    mergedEnd = end;
    merged.set(mergedFirst, storedRange(end - mergedFirst));
  }
  return merged;
}
