// Which messages of a partition a group of workers has turned into jobs.
import { delayMsOf, isDelayed } from "./job-state.ts";
import type { JobState, Position } from "./state.ts";

/**
 * Unfinished jobs of a group in one partition. From this number on, long delays are deferred, and
 * from twice as many, no message is read.
 */
export const MAX_UNFINISHED_JOBS = 250_000;
/** A shorter delay frees its place soon enough to count like any other job. */
export const LONG_DELAY_MS = 60_000;

/** Whether a group that is at its limit reads past this job, and returns to it later. */
export function isDeferrable(job: JobState): boolean {
  return isDelayed(job) && delayMsOf(job) > LONG_DELAY_MS;
}

/** Whether the group has yet to read the message at `offset`, which would become `job`. */
export function isUnread(position: Position | undefined, offset: number, job: JobState): boolean {
  if (!position) return true;
  if (offset < (position.offset >= 0 ? position.offset : (position.resetOffset ?? 0))) return false;
  return offset >= (position.ahead?.offset ?? 0) || isDeferrable(job);
}

export function isUnfinished(
  position: Position | undefined,
  offset: number,
  job: JobState,
): boolean {
  if (position?.jobs?.has(offset)) return true;
  return isUnread(position, offset, job) && !position?.cancelled?.has(offset);
}
