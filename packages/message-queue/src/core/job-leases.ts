// The leases that workers hold on individual jobs. A lease lasts as long as its worker's session.
// The leader decides who gets which job (`src/jobs`), because that depends on the messages, which a
// command cannot read. These commands record its decisions.
import { QueueError } from "../queue-error.ts";
import { type DeadLetterBatch, storeDeadLetter } from "./positions.ts";
import {
  type Group,
  type JobState,
  type Leases,
  type PartitionKey,
  type QueueState,
  type Step,
} from "./state.ts";

export type JobLocation = readonly [key: PartitionKey, offset: number];

/** `null` finishes a job, and `returned` gives it back unchanged. A pair records a failed attempt. */
export type JobResult = null | "returned" | readonly [attempts: number, delayMs: number];

/** The results that a worker sends. Repeating a report has no effect. */
export interface Report {
  readonly member: string;
  /** The number of the last grant that the worker has received. */
  readonly received: number;
  readonly results: readonly (readonly [...JobLocation, result: JobResult])[];
}

/** The messages of a partition that have become jobs, and the offset after them. */
export interface Intake {
  readonly key: PartitionKey;
  next: number;
  readonly jobs: (readonly [offset: number, state: JobState])[];
}

/** Identifies the state for which the leader has made its decisions. */
export interface Revision {
  readonly epoch: number;
  readonly dispatches: number;
}

export interface Dispatch extends Revision {
  readonly group: string;
  readonly topic: string;
  readonly reports: readonly Report[];
  readonly intakes: readonly Intake[];
  readonly grants: readonly {
    readonly member: string;
    readonly jobs: readonly (readonly [...JobLocation, keyHash: number])[];
  }[];
}

/** From this many interruptions on, a job is suspected of killing its workers. */
export const SUSPECT_INTERRUPTIONS = 2;

export function leaseId(key: PartitionKey, offset: number): string {
  return `${key}/${offset}`;
}

export function revisionOf(group: Group | undefined, topic: string): Revision {
  return { epoch: group?.epoch ?? 0, dispatches: group?.dispatches?.get(topic) ?? 0 };
}

export function isRevision(group: Group | undefined, topic: string, expected: Revision): boolean {
  const { epoch, dispatches } = revisionOf(group, topic);
  return epoch === expected.epoch && dispatches === expected.dispatches;
}

/** Whether the job is dead-lettered if its worker dies while it has no other job. */
export function isLastRun([attempts, , , interruptions = 0]: JobState, leases: Leases): boolean {
  return interruptions >= Math.max(SUSPECT_INTERRUPTIONS, leases.attempts - attempts);
}

/**
 * Applies the workers' reports, and then the leader's decisions unless they are outdated.
 *
 * @returns The jobs that are waiting again, or undefined if the decisions were outdated.
 */
export function dispatchJobs(step: Step, dispatch: Dispatch): JobLocation[] | undefined {
  const group = step.state.groups.get(dispatch.group);
  if (!group) return undefined;
  const { topic } = dispatch;
  const isCurrent = isRevision(group, topic, dispatch);
  (group.dispatches ??= new Map()).set(topic, revisionOf(group, topic).dispatches + 1);
  const waiting = dispatch.reports.flatMap((report) => applyReport(step, group, report));
  if (!isCurrent) return undefined;
  for (const { key, next, jobs } of dispatch.intakes) {
    const position = group.positions.get(key) ?? { offset: next, metadata: "" };
    group.positions.set(key, position);
    position.offset = next;
    delete position.resetOffset;
    for (const [offset, job] of jobs) (position.jobs ??= new Map()).set(offset, job);
  }
  for (const { member, jobs } of dispatch.grants) {
    const leases = group.consumers.get(member)?.leases;
    if (!leases) continue;
    const grant = ++leases.grants;
    for (const [key, offset, keyHash] of jobs) {
      // One of the reports may have finished the job.
      if (group.positions.get(key)?.jobs?.has(offset))
        leases.held.set(leaseId(key, offset), [key, offset, keyHash, grant]);
    }
  }
  return waiting;
}

function applyReport({ atMs }: Step, group: Group, report: Report): JobLocation[] {
  const held = group.consumers.get(report.member)?.leases?.held;
  const waiting: JobLocation[] = [];
  for (const [key, offset, result] of report.results) {
    const jobs = group.positions.get(key)?.jobs;
    // A success needs no lease. Otherwise, a job that blocks its worker for longer than a session
    // would never finish.
    const isFinished = result === null && jobs?.delete(offset);
    const id = leaseId(key, offset);
    // Its next worker may not have received the job yet, and then need not run it.
    if (isFinished && !held?.has(id))
      for (const { leases } of group.consumers.values()) leases?.held.delete(id);
    // A delayed report must not end a later lease of the same job.
    if (!held || (held.get(id)?.[3] ?? Infinity) > report.received) continue;
    held.delete(id);
    if (result === null || !jobs?.has(offset)) continue;
    if (result !== "returned") jobs.set(offset, [result[0], atMs + result[1], result[1]]);
    waiting.push([key, offset]);
  }
  return waiting;
}

/** Finishes a leased job and appends its dead letter, atomically and once. */
export function buryJob(
  step: Step,
  letter: DeadLetterBatch & { readonly group: string; readonly member: string },
): void {
  const group = step.state.groups.get(letter.group);
  const jobs = group?.positions.get(letter.key)?.jobs;
  const held = group?.consumers.get(letter.member)?.leases?.held;
  const id = leaseId(letter.key, letter.offset);
  if (jobs?.has(letter.offset) && !held?.has(id))
    throw new QueueError("revoked", "the worker no longer has the job");
  storeDeadLetter(step, jobs, letter);
  held?.delete(id);
}

/** Ends the leases of a member that is being removed. Its jobs count an interruption. */
export function interruptJobs({ positions }: Group, leases: Leases): void {
  for (const [key, offset] of leases.held.values()) {
    const jobs = positions.get(key)?.jobs;
    const job = jobs?.get(offset);
    if (!jobs || !job) continue;
    const [attempts, , , interruptions = 0] = job;
    // Only a job that ran alone is known to be the cause. The next worker dead-letters it.
    const isCause = leases.held.size === 1 && isLastRun(job, leases);
    jobs.set(offset, isCause ? [leases.attempts, 0, 0, 1] : [attempts, 0, 0, interruptions + 1]);
  }
}

/** Returns the leases of a group's workers on a topic. */
export function leasesOn(state: QueueState, group: string, topic: string): Map<string, Leases> {
  const found = new Map<string, Leases>();
  for (const [member, { leases, topics }] of state.groups.get(group)?.consumers ?? [])
    if (leases && topics.includes(topic)) found.set(member, leases);
  return found;
}
