// The leases that workers hold on individual jobs. A lease lasts as long as its worker's session.
// The leader decides who gets which job (`src/jobs`), because that depends on the messages, which a
// command cannot read. These commands record its decisions.
import { QueueError } from "../queue-error.ts";
import { trackBuried } from "./buried-jobs.ts";
import {
  attemptsOf,
  grantOf,
  interruptedJob,
  interruptionsOf,
  returnedJob,
  SUSPECT_INTERRUPTIONS,
  timedJob,
} from "./job-state.ts";
import { type DeadLetterBatch, storeDeadLetter } from "./positions.ts";
import { isReplaced } from "./replaced-ranges.ts";
import {
  type Consumer,
  type Group,
  type JobState,
  type Leases,
  type PartitionKey,
  type QueueState,
  type ReadAhead,
  type Step,
} from "./state.ts";

export type JobLocation = readonly [key: PartitionKey, offset: number];

export interface GroupJob {
  readonly group: string;
  readonly key: PartitionKey;
  readonly offset: number;
}

/** `null` finishes a job, and `returned` gives it back. A pair records a failed attempt. */
export type JobResult = null | "returned" | readonly [attempts: number, delayMs: number];

/** The results that a worker sends. Repeating a report has no effect. */
export interface Report {
  readonly member: string;
  /**
   * The number of the last grant that the worker has received. A grant is the set of jobs that one
   * dispatch leases to a worker, and each worker's grants are numbered from 1.
   */
  readonly received: number;
  readonly results: readonly (readonly [...JobLocation, result: JobResult])[];
}

/** The messages of a partition that have become jobs, and the offset after them. */
export interface Intake {
  readonly key: PartitionKey;
  next: number;
  ahead?: ReadAhead | undefined;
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

/** Whether the job is dead-lettered if its process dies while it has no other job. */
export function isLastRun(job: JobState, { attempts }: Pick<Leases, "attempts">): boolean {
  return interruptionsOf(job) >= Math.max(SUSPECT_INTERRUPTIONS, attempts - attemptsOf(job));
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
  for (const { key, next, ahead, jobs } of dispatch.intakes) {
    const position = group.positions.getOrInsert(key, { offset: 0, metadata: "" });
    if (step.version >= 5) trackBuried(position);
    position.offset = next;
    delete position.resetOffset;
    if (ahead) position.ahead = ahead;
    else delete position.ahead;
    const partition = step.state.partitions.get(key);
    for (const [offset, job] of jobs) {
      if (isReplaced(partition, offset)) continue;
      if (!position.cancelled?.has(offset)) (position.jobs ??= new Map()).set(offset, job);
    }
  }
  for (const { member, jobs } of dispatch.grants) {
    const leases = group.consumers.get(member)?.leases;
    if (!leases) continue;
    const grant = ++leases.grants;
    delete leases.wasNotAlone;
    for (const [key, offset, keyHash] of jobs) {
      // One of the reports may have finished the job.
      if (group.positions.get(key)?.jobs?.has(offset))
        leases.held.set(leaseId(key, offset), [key, offset, keyHash, grant]);
    }
  }
  return waiting;
}

function applyReport({ atMs, version }: Step, group: Group, report: Report): JobLocation[] {
  const held = group.consumers.get(report.member)?.leases?.held;
  const waiting: JobLocation[] = [];
  for (const [key, offset, result] of report.results) {
    const jobs = group.positions.get(key)?.jobs;
    // A success needs no lease. Otherwise, a job that blocks its worker for longer than a session
    // would never finish.
    const isFinished = result === null && jobs?.delete(offset);
    const id = leaseId(key, offset);
    const lease = held?.get(id);
    // A delayed report must not end a later lease of the same job.
    const isHolder = lease !== undefined && grantOf(lease) <= report.received;
    // A worker that had lost the job has finished it, so any other worker's lease ends too: that
    // worker may not have received the job yet, and then need not run it. An ordered worker keeps
    // its lease of a job with a key: it may be running it, and the key's next job must wait.
    if (isFinished && (version >= 4 ? !isHolder : !lease))
      for (const { leases } of group.consumers.values()) {
        const isKeyless = version >= 7 && leases?.held.get(id)?.[2] === 0;
        if (!leases?.isOrdered || isKeyless) leases?.held.delete(id);
      }
    if (!held || !isHolder) continue;
    held.delete(id);
    if (result === null || !jobs?.has(offset)) continue;
    if (result !== "returned") {
      const [attempts, delayMs] = result;
      jobs.set(offset, timedJob(attempts, atMs + delayMs, delayMs));
    } else if (version >= 5) {
      jobs.set(offset, returnedJob(jobs.get(offset)!));
    }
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
  storeDeadLetter(step, group?.positions.get(letter.key), letter);
  held?.delete(id);
}

/** Ends the leases of a member that is being removed. Its jobs count an interruption. */
export function interruptJobs(step: Step, { positions }: Group, { leases, life }: Consumer): void {
  if (!leases || leases.held.size === 0) return;
  const inProcess = step.version >= 4 ? leasesOfProcess(step.state, life) : [];
  const others = inProcess.filter((other) => other !== leases && other.held.size > 0);
  for (const other of others) other.wasNotAlone = true;
  const isAlone = leases.held.size === 1 && others.length === 0 && !leases.wasNotAlone;
  for (const [key, offset] of leases.held.values()) {
    const jobs = positions.get(key)?.jobs;
    const job = jobs?.get(offset);
    if (!jobs || !job) continue;
    // Only a job that ran alone in its process is known to be the cause. Its attempts are set to
    // the limit, so the next worker dead-letters it.
    if (isAlone && isLastRun(job, leases)) jobs.set(offset, interruptedJob(leases.attempts, 1));
    else jobs.set(offset, interruptedJob(attemptsOf(job), interruptionsOf(job) + 1));
  }
}

/** Returns the leases of all workers that share a connection to the queue, in any group. */
export function leasesOfProcess({ groups }: QueueState, incarnation: Consumer["life"]): Leases[] {
  const found: Leases[] = [];
  for (const { consumers } of groups.values()) {
    for (const other of consumers.values())
      if (other.leases && other.life === incarnation) found.push(other.leases);
  }
  return found;
}

/** Returns the leases of a group's workers on a topic. */
export function leasesOn(state: QueueState, group: string, topic: string): Map<string, Leases> {
  const found = new Map<string, Leases>();
  for (const [member, { leases, topics }] of state.groups.get(group)?.consumers ?? [])
    if (leases && topics.includes(topic)) found.set(member, leases);
  return found;
}
