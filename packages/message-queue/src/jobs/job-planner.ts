// Decides which worker gets which job. It reads the replicated state and never changes it: its
// decisions take effect through the command `dispatchJobs`. A round plans one such command.
//
// Two rules can hold back a job that is due. Its lanes, which are its message key and, if its
// publisher named it, its partition, go to one worker at a time. With ordered workers, it also
// needs its key's turn, which one job has at a time. A job's `key` field is its partition.
import type { Broker } from "../broker.ts";
import { newJobOf, partitionFor } from "../client/messages.ts";
import {
  type Intake,
  type JobLocation,
  leaseId,
  leasesOn,
  type Report,
  type Revision,
  revisionOf,
} from "../core/job-leases.ts";
import { isDeferrable, isUnfinished } from "../core/job-reading.ts";
import {
  dueAtMsOf,
  grantOf,
  interruptedJob,
  isDelayed,
  NEW_JOB,
  remainingWaitMs,
} from "../core/job-state.ts";
import { mayHaveKeys } from "../core/message-keys.ts";
import { nextOffsetOf } from "../core/positions.ts";
import type { NewRecord, StoredRecord } from "../core/record-batch.ts";
import { isReplaced } from "../core/replaced-ranges.ts";
import {
  type Group,
  keysOf,
  type Leases,
  type PartitionKey,
  partitionOf,
  stableOf,
} from "../core/state.ts";
import { pacer } from "../stepwise-json.ts";
import { JobReader } from "./job-reader.ts";
import { type Lane, type LaneJob, Lanes } from "./lanes.ts";
import { OrderedKeys } from "./ordered-keys.ts";
import type { Trials } from "./trials.ts";
import { type WaitingJob, WaitingJobs } from "./waiting-jobs.ts";

export interface LeasedJob extends LaneJob {
  /** Absent if the message has been deleted. */
  readonly record: NewRecord | undefined;
  /** The hash of the message's key, or 0 if it has none. */
  readonly keyHash: number;
}

/** The jobs for one worker. */
export interface Grant {
  readonly member: string;
  readonly jobs: LeasedJob[];
  /** Ranges of messages that were deleted before the group read them. */
  readonly missed: (readonly [...JobLocation, last: number])[];
  slots: number;
  bytes: number;
}

/** A grant ends with the job that reaches this size. */
const MAX_GRANT_BYTES = 1_024 * 1_024;
/** Messages and pages that one round examines. This bounds its command and its duration. */
const MAX_ROUND_STEPS = 5_000;
/** Bounds the duration of a round whose jobs are large, and must wait for their keys. */
const MAX_ROUND_BYTES = 16 * 1_024 * 1_024;

export class JobPlanner {
  /** The state that this planner describes. For any other, a new planner is needed. */
  revision: Revision;
  readonly waiting: WaitingJobs;
  /** The partitions that may have unread messages, in round-robin order. */
  readonly unread: Set<PartitionKey> = new Set();
  readonly group: Group;
  readonly workers: ReadonlyMap<string, Leases>;
  readonly #broker: Broker;
  readonly #trials: Trials;
  readonly #reader: JobReader;
  readonly #lanes: Lanes;
  /** Present if any of the workers is ordered. */
  readonly #keys: OrderedKeys | undefined;
  /** The messages read in this round. The group's positions include them only after its command. */
  #intakes = new Map<PartitionKey, Intake>();
  #steps = 0;
  /** The jobs that were replaced after they were read. The indexes may still list them. */
  #replaced = 0;
  #isDueFirst = false;
  /** Whether a job that this planner has indexed may have a message key. */
  #hasKeys = false;

  constructor(broker: Broker, group: string, topic: string, trials: Trials) {
    const { state, env } = broker;
    this.#broker = broker;
    this.group = state.groups.get(group)!;
    this.workers = leasesOn(state, group, topic);
    this.#trials = trials;
    this.#reader = new JobReader(broker, group);
    this.#lanes = new Lanes(this.workers, this.#reader, env.clock);
    this.revision = revisionOf(this.group, topic);
    this.waiting = new WaitingJobs(env, (job) => this.#exists(job));
    const found = state.topics.get(topic);
    if (found) this.unread = new Set(keysOf(found));
    trials.reset(this.workers.keys());
    const workers = [...this.workers.values()];
    if (!workers.some(({ isOrdered }) => isOrdered)) return;
    this.#keys = new OrderedKeys((job) => this.#exists(job));
    for (const { held } of workers) {
      for (const [key, offset, keyHash] of held.values())
        if (keyHash !== 0) this.#keys.hold({ key, offset, state: NEW_JOB }, keyHash);
    }
  }

  /** Indexes the jobs that no worker holds. */
  async load(): Promise<void> {
    const pace = pacer(this.#broker.env.clock);
    const leased = new Set([...this.workers.values()].flatMap(({ held }) => [...held.keys()]));
    for (const key of this.unread) {
      const partition = this.#broker.state.partitions.get(key);
      let count = 0;
      for (const [offset, state] of this.group.positions.get(key)?.jobs ?? []) {
        if (!leased.has(leaseId(key, offset))) {
          const job = { key, offset, state };
          const mayHaveKey = !partition || mayHaveKeys(partition, offset);
          this.#hasKeys ||= mayHaveKey;
          if (mayHaveKey && this.#keys && !this.#isStillDelayed(job))
            this.#keys.unexamined.push(job);
          else this.waiting.add(job);
        }
        if (++count % 1_000 === 0) await pace(1_000);
      }
    }
  }

  /** Whether the worker would probably get or claim a job. Suspects wait for its next heartbeat. */
  hasJobsFor(member: string): boolean {
    if (this.#isIsolated(member)) return false;
    if (this.#keys?.unexamined.size || this.#keys?.withOverdue.length) return true;
    const { ready, nextDueInMs } = this.waiting;
    if (ready.size > 0 || nextDueInMs <= 0 || this.#nextUnread() !== undefined) return true;
    for (const lane of this.#lanes.blocked.keys()) if (this.#lanes.peek(member, lane)) return true;
    return this.#lanes.claimable(member) !== undefined;
  }

  /** Returns the messages that this round has turned into jobs. */
  get intakes(): Intake[] {
    return [...this.#intakes.values()];
  }

  /** Starts the next round. @param waiting The jobs that the workers failed or gave back. */
  nextRound(waiting: readonly JobLocation[]): void {
    if (this.#steps === 0 && this.#lanes.blocked.size === 0 && this.#nextUnread() === undefined)
      this.#reader.clear();
    this.#intakes = new Map();
    this.#lanes.nextRound();
    this.#steps = this.#reader.fetchedBytes = 0;
    for (const [key, offset] of waiting) {
      const state = this.group.positions.get(key)?.jobs?.get(offset);
      if (state) this.waiting.add({ key, offset, state });
    }
  }

  onReplaced(key: PartitionKey, offset: number): void {
    const { next, ahead } = this.#intakeOf(key);
    if (offset < (ahead?.offset ?? next)) this.#replaced++;
    this.endTurn(key, offset);
  }

  /** Whether to build a new planner, which frees the replaced jobs at a constant cost for each. */
  get isMostlyReplaced(): boolean {
    let excess = this.#replaced - MAX_ROUND_STEPS;
    if (excess > 0) for (const { jobs } of this.group.positions.values()) excess -= jobs?.size ?? 0;
    return excess > 0;
  }

  /** Gives the turn of an ordered job to the next job of its key, if the job has ended. */
  endTurn(key: PartitionKey, offset: number): void {
    if (!this.#keys) return;
    const id = leaseId(key, offset);
    const job = this.#keys.get(id);
    if (!job || this.#exists(job)) return;
    for (const { held } of this.workers.values()) if (held.has(id)) return;
    this.#passTurn(this.#keys, id);
  }

  /** Precedes all offers of a plan, so that no job overtakes an earlier one of its key. */
  async #assignTurns(keys: OrderedKeys, grant: Grant, { results }: Report): Promise<void> {
    const { held } = this.workers.get(grant.member) ?? {};
    // The round's command applies a success before its grants, so the next job need not wait.
    for (const [key, offset, result] of results) {
      const id = leaseId(key, offset);
      if (result === null && held?.has(id) && keys.get(id)) this.#passTurn(keys, id);
    }
    for (let next; this.#hasRoom(grant) && (next = keys.unexamined.pop()); this.#steps++) {
      const job = await this.#withRecord(next);
      if (job && this.#hasTurn(keys, job)) this.#enqueue(next);
    }
    if (!this.#hasKeys) return;
    for (let job; (job = this.waiting.takeDue());) this.waiting.ready.push(job);
  }

  /** Offers the delayed jobs that wait for no earlier message, because none can be read now. */
  async #offerOverdue(keys: OrderedKeys, grant: Grant): Promise<void> {
    const isAllRead = this.#nextUnread() === undefined;
    for (const key of keys.withOverdue)
      if (isAllRead || !this.unread.has(key)) this.#admitOverdue(key, Infinity);
    await this.#offerAll(grant, () => this.waiting.ready.pop());
  }

  #admitOverdue(key: PartitionKey, timeMs: number): void {
    for (const job of this.#keys?.admitOverdue(key, timeMs) ?? []) this.#enqueue(job);
  }

  #passTurn(keys: OrderedKeys, id: string): void {
    const next = keys.release(id);
    if (next) this.#enqueue(next);
  }

  /** Takes a job that has got its turn. If it was delayed, it has waited already. */
  #enqueue(job: WaitingJob): void {
    if (isDelayed(job.state)) this.waiting.ready.push(job);
    else this.waiting.add(job);
  }

  /** Chooses up to `slots` jobs for a worker. */
  async plan(report: Report, slots: number): Promise<Grant> {
    const grant: Grant = { member: report.member, jobs: [], missed: [], slots, bytes: 0 };
    const { waiting } = this;
    if (this.#keys) await this.#assignTurns(this.#keys, grant, report);
    await this.#runTrials(grant, report);
    grant.slots = this.#isIsolated(grant.member) ? 0 : this.#fairShare(grant.slots);
    await this.#offerAll(grant, () => waiting.ready.pop());
    if (this.#keys && this.#hasRoom(grant)) await this.#offerOverdue(this.#keys, grant);
    // Retries and new jobs take turns, so that neither can starve the other. Where keys must
    // stay in order, the due ones have been taken already.
    if (grant.slots > 0) this.#isDueFirst = !this.#isDueFirst;
    if (this.#isDueFirst) await this.#offerAll(grant, () => waiting.takeDue());
    await this.#unblock(grant);
    await this.#readNew(grant);
    await this.#offerAll(grant, () => waiting.takeDue());
    this.#lanes.rebalance(grant.member, grant.slots > 0);
    return grant;
  }

  /** Spreads a burst over the workers. A worker that still has slots asks again at once. */
  #fairShare(slots: number): number {
    const { ready, nextDueInMs } = this.waiting;
    const { blocked } = this.#lanes;
    const workers = this.workers.size;
    if (workers === 1 || slots <= 1 || blocked.size > 0 || nextDueInMs <= 0) return slots;
    let backlog = ready.size;
    for (const key of this.unread) {
      const partition = this.#broker.state.partitions.get(key);
      if (partition) backlog += stableOf(partition) - this.#offsetToRead(key);
      if (backlog >= slots * workers) return slots;
    }
    return Math.max(1, Math.ceil(backlog / workers));
  }

  #runTrials(grant: Grant, report: Report): Promise<void> {
    const { state, env } = this.#broker;
    return this.#trials.run(report, {
      state,
      group: this.group,
      waiting: this.waiting,
      nowMs: env.clock.now(),
      hasSlot: () => grant.slots > 0 && grant.bytes < MAX_GRANT_BYTES,
      start: async (suspect) => {
        const job = await this.#withRecord(suspect);
        if (!job) return false;
        const mayHold = this.#lanes.mayHold(grant.member, job);
        if (mayHold) this.#give(grant, job);
        else this.waiting.add(suspect);
        return mayHold;
      },
    });
  }

  #isIsolated(member: string): boolean {
    const incarnation = this.group.consumers.get(member)?.life;
    return this.#trials.isIsolated(incarnation, this.#broker.env.clock.now());
  }

  async #offerAll(grant: Grant, take: () => WaitingJob | undefined): Promise<void> {
    for (let next; this.#hasRoom(grant) && (next = take()); this.#steps++) {
      const job = await this.#withRecord(next);
      if (job) this.#offer(grant, job);
    }
  }

  async #unblock(grant: Grant): Promise<void> {
    for (const lane of this.#hasRoom(grant) ? Array.from(this.#lanes.blocked.keys()) : []) {
      for (
        let next;
        this.#hasRoom(grant) && (next = this.#lanes.take(grant.member, lane));
        this.#steps++
      ) {
        const job = await this.#withRecord(next);
        if (job) this.#give(grant, job);
      }
    }
  }

  async #readNew(grant: Grant): Promise<void> {
    for (let key; this.#hasRoom(grant) && (key = this.#nextUnread()); this.#steps++) {
      await this.#readPage(grant, key);
      this.unread.delete(key);
      this.unread.add(key);
    }
  }

  /**
   * Turns one page of messages into jobs. At its limit of unfinished jobs (`isFull`), a group reads
   * ahead of its position: it skips the messages with a long delay and counts them in `deferred`,
   * and its position, `intake.next`, stays before them. Below the limit, it reads from its position
   * again, and before `aheadOffset` takes only the messages that it had skipped.
   */
  async #readPage(grant: Grant, key: PartitionKey): Promise<void> {
    const isFull = this.#unfinishedIn(key) >= this.#broker.maxUnfinishedJobs;
    const from = this.#offsetToRead(key);
    const intake = this.#intakeOf(key);
    this.#intakes.set(key, intake);
    let { offset: aheadOffset, deferred } = intake.ahead ?? { offset: 0, deferred: 0 };
    const { start } = partitionOf(this.#broker.state, key);
    if (start > from) grant.missed.push([key, from, start - 1]);
    let [page, index] = await this.#reader.pageAt(key, Math.max(start, from));
    for (let record; this.#hasRoom(grant) && (record = page.records[index]); index++) {
      const job = { key, offset: record.offset, state: newJobOf(record) };
      this.#steps++;
      if (isFull && isDeferrable(job.state)) {
        deferred++;
        continue;
      }
      if (job.offset < aheadOffset) {
        if (!isDeferrable(job.state)) continue;
        deferred--;
      }
      if (this.group.positions.get(key)?.cancelled?.has(job.offset)) continue;
      if (isReplaced(this.#broker.state.partitions.get(key), job.offset)) continue;
      intake.jobs.push([job.offset, job.state]);
      if (record.key) this.#hasKeys = true;
      if (record.isPinned) await this.#lanes.load(key);
      this.#admitOverdue(key, record.timestampMs);
      if (this.#isStillDelayed(job)) this.waiting.add(job);
      else this.#offer(grant, withMessage(job, record));
    }
    const next = page.records[index]?.offset ?? page.next;
    aheadOffset = Math.max(aheadOffset, next);
    if (deferred === 0) intake.next = aheadOffset;
    else if (!isFull) intake.next = next;
    intake.ahead = intake.next < aheadOffset ? { offset: aheadOffset, deferred } : undefined;
  }

  #isStillDelayed({ state }: WaitingJob): boolean {
    return isDelayed(state) && remainingWaitMs(state, this.#broker.env.clock.wallTime()) > 0;
  }

  #nextUnread(): PartitionKey | undefined {
    const { state, maxUnfinishedJobs, raft } = this.#broker;
    // Commands before version 4 do not record how far a group has read ahead.
    const limit = (raft.machine.agreedVersion >= 4 ? 2 : 1) * maxUnfinishedJobs;
    for (const key of this.unread) {
      const partition = state.partitions.get(key);
      // An offset after the end, which a Kafka client can commit, makes the read fail.
      const isAtEnd = (offset: number): boolean =>
        offset >= stableOf(partition!) && offset <= partition!.end;
      if (!partition || isAtEnd(this.#intakeOf(key).next)) this.unread.delete(key);
      else if (this.#unfinishedIn(key) < limit && !isAtEnd(this.#offsetToRead(key))) return key;
    }
    return undefined;
  }

  #unfinishedIn(key: PartitionKey): number {
    return this.group.positions.get(key)?.jobs?.size ?? 0;
  }

  #offsetToRead(key: PartitionKey): number {
    const { next, ahead } = this.#intakeOf(key);
    return ahead && this.#unfinishedIn(key) >= this.#broker.maxUnfinishedJobs ? ahead.offset : next;
  }

  /** Returns this round's intake of a partition, or an empty one that is not part of the round. */
  #intakeOf(key: PartitionKey): Intake {
    const intake = this.#intakes.get(key);
    if (intake) return intake;
    const position = this.group.positions.get(key);
    const next = nextOffsetOf(partitionOf(this.#broker.state, key), position);
    return { key, next, ahead: position?.ahead, jobs: [] };
  }

  /** False if the job was cancelled or replaced, or if a worker that had lost it has finished it. */
  #exists({ key, offset, state }: WaitingJob): boolean {
    if (isReplaced(this.#broker.state.partitions.get(key), offset)) return false;
    return isUnfinished(this.group.positions.get(key), offset, state);
  }

  async #withRecord(job: WaitingJob): Promise<LeasedJob | undefined> {
    const { key, offset } = job;
    if (!this.#exists(job)) return undefined;
    const record = await this.#reader.recordAt(key, offset);
    if (record?.isPinned) await this.#lanes.load(key);
    return withMessage(job, record);
  }

  #offer(grant: Grant, job: LeasedJob): void {
    if (this.#keys && !this.#hasTurn(this.#keys, job)) return;
    if (this.#lanes.isFree(grant.member, job)) this.#give(grant, job);
    else this.#lanes.block(job);
  }

  /** Whether a job of ordered workers may start now. If not, it is offered again when it may. */
  #hasTurn(keys: OrderedKeys, job: LeasedJob): boolean {
    if (!this.#exists(job)) return false;
    if (job.keyHash === 0 || keys.get(leaseId(job.key, job.offset))) return true;
    if (isDelayed(job.state)) {
      // The publisher's clock may be ahead.
      const dueAtMs = Math.min(dueAtMsOf(job.state), this.#broker.env.clock.wallTime());
      keys.addOverdue(job, job.keyHash, dueAtMs);
      return false;
    }
    this.#admitOverdue(job.key, job.record?.timestampMs ?? 0);
    return keys.admit(job, job.keyHash);
  }

  #give(grant: Grant, job: LeasedJob): void {
    const { record } = job;
    grant.jobs.push(job);
    grant.slots--;
    grant.bytes += (record?.key?.length ?? 0) + (record?.value?.length ?? 0);
    for (const [name, value] of record?.headers ?? [])
      grant.bytes += name.length + (value?.length ?? 0);
    this.#lanes.hold(grant.member, job);
  }

  #hasRoom({ slots, bytes }: Grant): boolean {
    const isRoundFull =
      this.#steps >= MAX_ROUND_STEPS || this.#reader.fetchedBytes >= MAX_ROUND_BYTES;
    return slots > 0 && bytes < MAX_GRANT_BYTES && !isRoundFull;
  }

  /** Reads the jobs of a worker's last grant again, because the response may have been lost. */
  async lastGrant({ held, grants }: Leases): Promise<LeasedJob[]> {
    const jobs: LeasedJob[] = [];
    for (const lease of Array.from(held.values())) {
      if (grantOf(lease) !== grants) continue;
      const [key, offset] = lease;
      // A job that has no state was finished by the worker that had lost it.
      const state = this.group.positions.get(key)?.jobs?.get(offset) ?? interruptedJob(0, 1);
      jobs.push(withMessage({ key, offset, state }, await this.#reader.recordAt(key, offset)));
    }
    return jobs;
  }
}

function withMessage(
  { key, offset, state }: WaitingJob,
  stored: StoredRecord | undefined,
): LeasedJob {
  if (!stored) return { key, offset, state, record: undefined, keyHash: 0, lanes: [] };
  const { headers, timestampMs, isPinned } = stored;
  // A handler in this process may change the bytes, which a later attempt must not see.
  const value = stored.value && Buffer.from(stored.value);
  const keyHash = stored.key ? 1 + partitionFor(stored.key, 2 ** 31) : 0;
  const lanes: Lane[] = stored.key ? [keyHash] : [];
  if (isPinned) lanes.push(key);
  const record = { key: stored.key, value, headers, timestampMs, isPinned };
  return { key, offset, state, record, keyHash, lanes };
}
