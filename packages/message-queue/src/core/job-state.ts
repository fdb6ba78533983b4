// Names for the arrays in which jobs and leases are stored. No other code uses their positions.
import type { HeldJob, JobState } from "./state.ts";

/** From this many interruptions on, a job is suspected of killing its workers. */
export const SUSPECT_INTERRUPTIONS = 2;

/** A job that may start at once, and has never run. */
export const NEW_JOB: JobState = [0];

/** A job that waits for its first attempt, or for the one after `attempts` failures. */
export function timedJob(attempts: number, dueAtMs: number, delayMs: number): JobState {
  return [attempts, dueAtMs, delayMs];
}

export function interruptedJob(attempts: number, interruptions: number): JobState {
  return [attempts, 0, 0, interruptions];
}

/** A job that a worker gave back. The presence of its fourth field shows that it may have run. */
export function returnedJob(job: JobState): JobState {
  return hasStarted(job) ? job : [0, dueAtMsOf(job), delayMsOf(job), 0];
}

/** Whether a worker has held the job before. */
export function hasStarted(job: JobState): boolean {
  return attemptsOf(job) > 0 || job.length === 4;
}

/** The number of failed attempts. */
export function attemptsOf(job: JobState): number {
  return job[0];
}

/** The time from which the job may start, or 0. */
export function dueAtMsOf(job: JobState): number {
  return job[1] ?? 0;
}

export function delayMsOf(job: JobState): number {
  return job[2] ?? 0;
}

/** The number of workers that died or lost their session with the job since its last failure. */
export function interruptionsOf(job: JobState): number {
  return job[3] ?? 0;
}

export function isSuspect(job: JobState): boolean {
  return interruptionsOf(job) >= SUSPECT_INTERRUPTIONS;
}

/** Whether the job was published with a delay, and has not run. */
export function isDelayed(job: JobState): boolean {
  return attemptsOf(job) === 0 && dueAtMsOf(job) !== 0;
}

/** The first version stored a running job as only the number of its attempt. */
export function isFirstVersionRun(job: JobState): boolean {
  return job.length === 1 && attemptsOf(job) > 0;
}

/**
 * Returns how long a job still has to wait, in ms. The wait is at most the job's delay, because the
 * clock that set its due time may be ahead.
 */
export function remainingWaitMs(job: JobState, nowMs: number): number {
  return Math.max(0, Math.min(delayMsOf(job), dueAtMsOf(job) - nowMs));
}

/** The number of the grant in which a worker got the job. */
export function grantOf([, , , grant]: HeldJob): number {
  return grant;
}

/** The reserved group of dead letters stores a range of offsets in the place of a job. */
export function storedRange(length: number): JobState {
  return [length];
}

export function lengthOfRange([length]: JobState): number {
  return length;
}
