// Runs the jobs of one partition.
//
// Before a handler is called, the worker commits the state that the job must have if the process
// dies: one more interruption. The next owner of the partition treats such a job as a suspect and
// runs it alone. Only then does the committed state also include the attempt, so a job that kills
// its process runs out of attempts and the jobs that ran beside it lose none.
import { pause, type Timer } from "@quorate/runtime";
import type { StoredRecord } from "../core/record-batch.ts";
import type { JobState } from "../core/state.ts";
import type { Claim } from "./claim.ts";
import { deadLetter, type FailedJob } from "./job-failure.ts";
import { JobProgress, type LateResults } from "./job-progress.ts";
import { type AbandonReason, CANCELLED, JobRun, type RunOutcome } from "./job-run.ts";
import { JobSchedule, remainingWaitMs, type WaitingJob } from "./job-schedule.ts";
import { type LeaderLink, sharedController } from "./leader-link.ts";
import { newJobOf } from "./messages.ts";
import { MAX_ABANDONED_HANDLERS, type Slot, type Slots } from "./slots.ts";

/** Per partition. At this limit, no new message is read until a waiting job has started. */
const MAX_WAITING_JOBS = 250_000;
/** Jobs that are scheduled, started or committed before the worker yields to the event loop. */
const JOBS_PER_TURN = 2_000;

/** The settings and state that all partitions of a worker share. */
export interface WorkerContext {
  readonly link: LeaderLink;
  readonly topic: string;
  readonly attempts: number;
  readonly timeoutMs: number;
  readonly deadLetters: string;
  readonly slots: Slots;
  readonly lateResults: LateResults;
  /** How long the worker waits for running jobs when a partition moves to another member. */
  readonly handoverMs: number;
  isStopping(): boolean;
  backoffMs(attempt: number): number;
  /** How long a suspect waits for other jobs, and how long it then keeps them from starting. */
  isolationMs(interruptions: number): number;
  handle(job: StartedJob, partition: number, signal: AbortSignal): unknown;
  warn(warning: Error): void;
}

export interface StartedJob {
  readonly record: StoredRecord;
  readonly attempt: number;
  /** Above 0 for a suspect. */
  readonly interruptions: number;
}

export class PartitionJobs {
  readonly #context: WorkerContext;
  readonly #claim: Claim;
  readonly #progress: JobProgress;
  readonly #schedule: JobSchedule;
  readonly #tasks = new Set<Promise<void>>();
  readonly #runs = new Set<JobRun>();
  /** Aborts `job.signal`. During a grace period it aborts later than the claim's signal. */
  readonly #cancellation = sharedController();
  #handoverTimer: Timer | undefined;
  #isStartingDue = false;
  #jobsThisTurn = 0;
  #failure: unknown;

  constructor(context: WorkerContext, claim: Claim) {
    this.#context = context;
    this.#claim = claim;
    this.#progress = new JobProgress(claim, (commit) => this.#track(commit));
    this.#schedule = new JobSchedule(context.link.options.clock, () => {
      if (this.#isStartingDue || claim.signal.aborted) return;
      this.#isStartingDue = true;
      this.#track(this.#startDue());
    });
  }

  /** Settles after the claim has ended and every running job has finished or been abandoned. */
  async run(): Promise<void> {
    const { signal, lease } = this.#claim;
    signal.addEventListener("abort", () => this.#startHandover(), { once: true });
    this.#track(this.#loadStored().then(() => this.#startNew()));
    while (this.#tasks.size > 0) await Promise.all(this.#tasks);
    this.#claim.release();
    this.#schedule.stop();
    this.#handoverTimer?.cancel();
    for (const [offset, result] of this.#progress.uncommitted())
      this.#context.lateResults.add(lease.key, offset, result);
    if (this.#failure) throw this.#failure;
  }

  /** Aborts the signals of the running jobs. */
  cancelJobs(): void {
    this.#cancellation.abort();
    for (const run of this.#runs) run.abort();
  }

  /** Stops waiting for the running jobs. */
  abandonJobs(reason: AbandonReason): void {
    this.cancelJobs();
    for (const run of this.#runs) run.abandon(reason);
  }

  #startHandover(): void {
    const context = this.#context;
    if (context.isStopping()) return;
    this.cancelJobs();
    this.#handoverTimer = context.link.options.clock.setTimer(context.handoverMs, () =>
      this.abandonJobs("handover"),
    );
  }

  async #loadStored(): Promise<void> {
    const { attempts } = this.#context;
    for await (const jobs of this.#claim.storedJobs()) {
      for (const [offset, state] of jobs) {
        // Earlier versions stored a running job as `[attempt]`, whether or not it ran alone.
        const isLegacy = state.length === 1 && state[0] > 0;
        this.#schedule.add(offset, isLegacy ? [Math.min(state[0], attempts - 1), 0, 0, 1] : state);
        if (this.#isTurnOver()) await this.#yield();
      }
    }
  }

  async #startNew(): Promise<void> {
    const { link, slots } = this.#context;
    const { clock } = link.options;
    const { signal } = this.#claim;
    const progress = this.#progress;
    for await (const { records, next } of this.#claim.pages()) {
      for (const record of records) {
        while (this.#schedule.size >= MAX_WAITING_JOBS && !signal.aborted)
          await pause(clock, 1_000, [signal]);
        if (signal.aborted) return;
        const state = newJobOf(record);
        if (remainingWaitMs(state, clock) > 0) {
          progress.offset = record.offset + 1;
          this.#postpone(record.offset, state);
        } else {
          const slot = await slots.acquire(signal);
          if (!slot) return;
          progress.offset = record.offset + 1;
          this.#track(this.#attempt({ record, attempt: 1, interruptions: 0 }, slot));
        }
        if (this.#isTurnOver()) await this.#yield();
      }
      if (next === progress.offset) continue;
      progress.offset = next;
      progress.scheduleCommit();
    }
  }

  /**
   * Reads the messages of due jobs again, because waiting jobs do not keep theirs in memory. Each
   * round is sorted by offset, so it reads no batch twice.
   */
  async #startDue(): Promise<void> {
    const claim = this.#claim;
    const schedule = this.#schedule;
    let batch = new Map<number, StoredRecord>();
    for (;;) {
      while (schedule.collectDue(JOBS_PER_TURN) && !claim.signal.aborted) await this.#yield();
      if (!schedule.hasCollected) break;
      for (const job of schedule.takeCollected()) {
        if (claim.signal.aborted) return;
        if (!batch.has(job.offset)) {
          const { records } = await claim.readBatch(job.offset);
          batch = new Map(records.map((record) => [record.offset, record]));
        }
        if (!this.#applyLateResult(job)) await this.#resume(job, batch.get(job.offset));
        if (this.#isTurnOver()) await this.#yield();
      }
    }
    this.#isStartingDue = false;
  }

  /** Returns true if the job has a result that this worker could not commit earlier. */
  #applyLateResult({ offset, state }: WaitingJob): boolean {
    const result = this.#context.lateResults.take(this.#claim.lease.key, offset);
    if (result === null) this.#progress.record(offset, null);
    // If the job is no longer a suspect, another worker has stored a newer result.
    else if (result && state[3]) this.#postpone(offset, result);
    else return false;
    return true;
  }

  async #resume({ offset, state }: WaitingJob, record: StoredRecord | undefined): Promise<void> {
    const context = this.#context;
    const [attempts, , , interruptions = 0] = state;
    if (!record) {
      this.#claim.warnMissed(offset, offset);
      return this.#progress.record(offset, null);
    }
    if (attempts >= context.attempts) {
      const error = interruptions
        ? "its worker died or lost the partition while the job was running alone"
        : "the job had already used all the attempts that this worker allows";
      return this.#deadLetter({ record, attempts, error });
    }
    const drainMs = interruptions > 0 ? context.isolationMs(interruptions) : undefined;
    const slot = await context.slots.acquire(this.#claim.signal, drainMs);
    if (slot) this.#track(this.#attempt({ record, attempt: attempts + 1, interruptions }, slot));
  }

  /** Runs one attempt, records its result and releases the slot. */
  async #attempt(job: StartedJob, slot: Slot): Promise<void> {
    const { record, attempt, interruptions } = job;
    const progress = this.#progress;
    let run: JobRun | undefined;
    let outcome = CANCELLED;
    progress.record(record.offset, [slot.isAlone ? attempt : attempt - 1, 0, 0, interruptions + 1]);
    try {
      await progress.committed;
      if (!this.#claim.signal.aborted) {
        run = this.#startRun(job);
        const timer = interruptions > 0 ? this.#limitIsolation(job, slot) : undefined;
        outcome = await run.outcome;
        timer?.cancel();
        this.#runs.delete(run);
      }
    } catch {
      // The failed commit has ended the claim, so the job counts as cancelled.
    }
    try {
      if (outcome.kind === "failed" && attempt >= this.#context.attempts)
        await this.#deadLetter({ record, attempts: attempt, error: outcome.error });
      else this.#recordOutcome(job, outcome, run);
      // Until the result is committed, a crash caused by the next job would count against this one.
      if (slot.isAlone) await progress.committed;
    } finally {
      this.#releaseSlot(slot, run);
    }
  }

  #startRun(job: StartedJob): JobRun {
    const context = this.#context;
    const { clock } = context.link.options;
    const run = new JobRun(
      { clock, timeoutMs: context.timeoutMs, signal: this.#cancellation.signal },
      (signal) => context.handle(job, this.#claim.partition, signal),
    );
    this.#runs.add(run);
    return run;
  }

  /** Lets other jobs start beside a suspect that runs for too long, so that it cannot block them. */
  #limitIsolation({ record, attempt, interruptions }: StartedJob, slot: Slot): Timer {
    const context = this.#context;
    const limitMs = context.isolationMs(interruptions);
    return context.link.options.clock.setTimer(limitMs, () => {
      // From now on, a crash does not use up an attempt of this job. After a crash, the delay lets
      // the other suspects run alone first.
      const state: JobState = [attempt - 1, Number.MAX_SAFE_INTEGER, limitMs, interruptions + 1];
      this.#progress.record(record.offset, state);
      this.#track(this.#progress.committed.then(() => context.slots.share(slot)));
      this.#warn(record, `is still running alone after ${limitMs} ms, so other jobs may start`);
    });
  }

  #recordOutcome(job: StartedJob, outcome: RunOutcome, run: JobRun | undefined): void {
    const context = this.#context;
    const { record, attempt, interruptions } = job;
    const { offset } = record;
    if (outcome.kind === "succeeded") return this.#progress.record(offset, null);
    if (outcome.kind === "failed") {
      const delayMs = Math.ceil(context.backoffMs(attempt));
      const dueAtMs = Math.ceil(context.link.options.clock.wallTime()) + delayMs;
      return this.#postpone(offset, [attempt, dueAtMs, delayMs]);
    }
    // Blocking a handover uses an attempt, but never the last one: the handler may still succeed.
    const isCounted = outcome.kind === "abandoned" && outcome.reason === "handover";
    const attempts = Math.min(isCounted ? attempt : attempt - 1, context.attempts - 1);
    this.#progress.record(offset, [attempts, 0, 0, isCounted ? 0 : interruptions]);
    if (outcome.kind === "cancelled") return;
    const event = isCounted ? "its partition was handed over" : "the worker stopped";
    this.#warn(record, `was still running when ${event}; it was abandoned and will run again`);
    void run?.returned.then((hasSucceeded) => {
      if (hasSucceeded) context.lateResults.add(this.#claim.lease.key, offset, null);
    });
  }

  #releaseSlot(slot: Slot, run: JobRun | undefined): void {
    const context = this.#context;
    if (!run || run.hasReturned) return context.slots.release(slot);
    if (context.slots.abandon(slot, run.returned)) return;
    const problem = `more than ${MAX_ABANDONED_HANDLERS} abandoned handlers of "${context.topic}" are still running`;
    context.warn(new Error(`${problem}, so each further one keeps its slot; honor job.signal`));
  }

  async #deadLetter(job: FailedJob): Promise<void> {
    this.#context.warn(await deadLetter(this.#context, this.#claim, job));
  }

  #postpone(offset: number, state: JobState): void {
    this.#progress.record(offset, state);
    this.#schedule.add(offset, state);
  }

  #warn({ offset }: StoredRecord, problem: string): void {
    const { topic } = this.#context;
    this.#context.warn(new Error(`job ${topic}/${this.#claim.partition}/${offset} ${problem}`));
  }

  #isTurnOver(): boolean {
    return ++this.#jobsThisTurn % JOBS_PER_TURN === 0;
  }

  /** Lets timers and I/O run, and bounds the size of a commit. */
  async #yield(): Promise<void> {
    await pause(this.#context.link.options.clock, 0);
    if (this.#progress.pendingChanges >= JOBS_PER_TURN) await this.#progress.committed;
  }

  /** Makes `run` wait for the task. A failed task ends the claim. */
  #track(task: Promise<void>): void {
    const tracked: Promise<void> = task.then(
      () => void this.#tasks.delete(tracked),
      (error: unknown) => {
        this.#tasks.delete(tracked);
        this.#failure ??= error;
        this.#claim.release();
      },
    );
    this.#tasks.add(tracked);
  }
}
