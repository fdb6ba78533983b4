import { backoffBoundMs } from "@quorate/runtime/internal";
import { pause } from "@quorate/runtime";
import { DurationHistogram } from "@quorate/runtime/metrics/internal";
import type { ContextChange } from "@quorate/runtime/tracing";
import { inScopeOf } from "@quorate/runtime/tracing/internal";
import type { JobLocation, JobResult } from "../core/job-leases.ts";
import {
  attemptsOf,
  interruptedJob,
  interruptionsOf,
  isFirstVersionRun,
} from "../core/job-state.ts";
import { type JobState, type PartitionKey, splitKey } from "../core/state.ts";
import type { GrantedJob } from "../jobs/dispatcher.ts";
import { hasCode, isTransient } from "../queue-error.ts";
import { missedWarning } from "./claim.ts";
import {
  deadLetter,
  describeFailure,
  type FailedJob,
  isPermanent,
  type ReceivedJob,
} from "./job-failure.ts";
import { JobRun } from "./job-run.ts";
import type { LeaderLink } from "./leader-link.ts";
import { headersOf, JOB_ID_HEADER } from "./messages.ts";
import type { WorkerMetrics } from "./metrics.ts";
import { JOB, type TracedJob, traceJob } from "./tracing.ts";
import type { Warn } from "./warnings.ts";
import type { WorkSettings } from "./worker.ts";

/** Beyond this many abandoned handlers, each further one occupies its slot until it returns. */
export const MAX_ABANDONED_HANDLERS = 1_000;

/** `startAll` yields to the event loop after this long, in case handlers block it. */
const START_SLICE_MS = 20;

/** A result that the queue has not confirmed, with the member ID under which the job was leased. */
export type PendingResult = readonly [...JobLocation, result: JobResult, member: string];

interface RunnerContext {
  readonly link: LeaderLink;
  readonly topic: string;
  readonly settings: WorkSettings;
  readonly stopping: AbortSignal;
  /** Aborts when a stopping worker gives up on the queue. */
  readonly disconnected: AbortSignal;
  handle(job: ReceivedJob, attempt: number, run: JobRun): unknown;
  readonly warn: Warn;
  /** Called when a job has ended or a slot has become free. */
  onChange(): void;
  /** Called with an error that a retry cannot fix. */
  onFailure(error: unknown): void;
}

/** Runs the jobs that a worker has leased, and collects their results. */
export class JobRunner {
  readonly results: PendingResult[] = [];
  /** The number of handlers that are still running although their jobs have been abandoned. */
  abandoned = 0;
  readonly #context: RunnerContext;
  /** The jobs that have no result yet. */
  readonly #active = new Set<GrantedJob>();
  readonly #runs = new Set<JobRun>();
  /** Leased jobs in the order in which they start. */
  readonly #unstarted: (readonly [job: GrantedJob, member: string])[] = [];
  readonly #counts = { completed: 0, failed: 0, retried: 0, deadLettered: 0, interrupted: 0 };
  readonly #durations = new DurationHistogram();
  #isStarting = false;

  constructor(context: RunnerContext) {
    this.#context = context;
  }

  get active(): number {
    return this.#active.size;
  }

  get freeSlots(): number {
    const occupied = this.active + Math.max(0, this.abandoned - MAX_ABANDONED_HANDLERS);
    return Math.max(0, this.#context.settings.concurrency - occupied);
  }

  metrics(): Omit<WorkerMetrics, "isConnected"> {
    return {
      active: this.active,
      concurrency: this.#context.settings.concurrency,
      ...this.#counts,
      abandonedHandlers: this.abandoned,
      attemptDuration: this.#durations.snapshot(),
    };
  }

  /** Whether this job is active and has a message key. */
  isActiveWithKey(key: PartitionKey, offset: number): boolean {
    return [...this.#active].some(
      ([ownKey, ownOffset, , message]) => ownKey === key && ownOffset === offset && message?.[0],
    );
  }

  /** Takes over a leased job. It is given back if the worker has no slot for it. */
  add(job: GrantedJob, member: string): void {
    const [key, offset] = job;
    if (this.freeSlots === 0) return void this.results.push([key, offset, "returned", member]);
    this.#active.add(job);
    this.#unstarted.push([job, member]);
  }

  /** Starts the added jobs in slices, so that synchronous handlers do not starve heartbeats. */
  async startAll(): Promise<void> {
    if (this.#isStarting) return;
    this.#isStarting = true;
    const { link, stopping } = this.#context;
    const { clock } = link.options;
    let sliceEndMs = clock.now() + START_SLICE_MS;
    for (let next; !stopping.aborted && (next = this.#unstarted.shift());) {
      void this.#run(...next);
      if (clock.now() < sliceEndMs) continue;
      await pause(clock, 0);
      sliceEndMs = clock.now() + START_SLICE_MS;
    }
    this.#isStarting = false;
    this.#returnUnstarted();
  }

  #returnUnstarted(): void {
    for (const [job, member] of this.#unstarted.splice(0)) this.#end(job, member, "returned");
  }

  async #run(job: GrantedJob, member: string): Promise<void> {
    let result: JobResult | undefined = "returned";
    try {
      result = await this.#attempt(job, member);
    } catch (error) {
      // The dead letter was not stored, so the job runs again.
      const isExpected = isTransient(error) || hasCode(error, "revoked", "closed", "unknown-topic");
      if (!isExpected) this.#context.onFailure(error);
    }
    this.#end(job, member, result);
  }

  #end(job: GrantedJob, member: string, result: JobResult | undefined): void {
    const [key, offset] = job;
    if (result !== undefined) this.results.push([key, offset, result, member]);
    this.#active.delete(job);
    this.#context.onChange();
  }

  /** Aborts the signals of the running jobs, and starts none of the others. */
  abortAll(): void {
    this.#returnUnstarted();
    for (const run of this.#runs) run.abort();
  }

  /** Same as `abortAll`, with a warning that `graceMs` was too short. */
  endGrace(): void {
    const { settings, topic, warn } = this.#context;
    if (settings.graceMs > 0 && this.#runs.size > 0) {
      const cut = `stop() aborts jobs of "${topic}" (${this.#runs.size}), which may run again`;
      const message = `${cut}; graceMs, which is ${settings.graceMs}, can extend the wait`;
      warn("QUORATE_DRAIN_INCOMPLETE", new Error(message));
    }
    this.abortAll();
  }

  /** Stops waiting for the running jobs. */
  abandonAll(): void {
    for (const run of this.#runs) run.abandon();
  }

  /**
   * Resolves with `null` if the job is finished, "returned" if it must run again without losing an
   * attempt, `[attempts, delayMs]` after a failure, and undefined if it has become a dead letter.
   */
  async #attempt(leased: GrantedJob, member: string): Promise<JobResult | undefined> {
    const context = this.#context;
    const { settings } = context;
    const { clock, random } = context.link.options;
    const [key, offset, state, message] = leased;
    if (!message) {
      context.warn("QUORATE_QUEUE_MISSED", missedWarning(settings.group, key, offset, offset));
      return null;
    }
    const [keyBytes, value, headers, timestampMs, isPinned] = message;
    const record = { key: keyBytes, value, headers, timestampMs, isPinned, offset };
    const job = { key, record, state: this.#stateOf(state) };
    const attempts = attemptsOf(job.state);
    if (attempts >= settings.attempts) {
      const error = interruptionsOf(job.state)
        ? "its worker died or lost its session while the job was running alone"
        : "the job had already used all the attempts that this worker allows";
      return this.#deadLetter({ job, member, attempts, error });
    }
    const attempt = attempts + 1;
    const run = new JobRun();
    this.#runs.add(run);
    const startedAtMs = clock.now();
    const traced = JOB.hasSubscribers ? this.#startTraced(job, attempt, run) : undefined;
    const returned = traced?.returned ?? this.#start(job, attempt, run);
    const outcome = await run.outcome;
    this.#durations.record(clock.now() - startedAtMs);
    this.#runs.delete(run);
    if (!run.hasReturned) this.#trackAbandoned(returned);
    if (outcome.kind === "succeeded") {
      this.#counts.completed++;
      return null;
    }
    this.#counts[outcome.kind === "failed" ? "failed" : "interrupted"]++;
    const fields = logFieldsOf(job, attempt);
    const operation = traced?.operation;
    const name = `job ${context.topic}/${fields.partition}/${offset}`;
    if (outcome.kind === "abandoned") {
      const problem =
        "was still running when the worker stopped, after stopTimeoutMs; it was abandoned and will run again";
      const warning = new Error(`${name} ${problem}`);
      inScopeOf(operation, () => context.warn("QUORATE_JOB_ABANDONED", warning, fields));
    }
    if (outcome.kind !== "failed") return "returned";
    const { error } = outcome;
    if (attempt >= settings.attempts || isPermanent(error))
      return this.#deadLetter({ job, member, attempts: attempt, error }, operation);
    const boundMs = backoffBoundMs(settings.backoffMs, attempt - 1, settings.maxBackoffMs);
    const delayMs = Math.ceil(boundMs * (1 - random.next() / 4));
    const problem = `failed in attempt ${attempt} of ${settings.attempts}, and is retried in ${delayMs} ms`;
    const reason = JSON.stringify(describeFailure(error));
    const warning = new Error(`${name} ${problem}: ${reason}`, { cause: error });
    this.#counts.retried++;
    inScopeOf(operation, () => context.warn("QUORATE_JOB_RETRY", warning, fields));
    return [attempt, delayMs];
  }

  #start(job: ReceivedJob, attempt: number, run: JobRun): Promise<void> {
    const context = this.#context;
    const { clock } = context.link.options;
    return run.start(() => context.handle(job, attempt, run), clock, context.settings.timeoutMs);
  }

  #startTraced(job: ReceivedJob, attempt: number, run: JobRun): TracedJob {
    const { topic, settings } = this.#context;
    const source = { topic, group: settings.group, attempt };
    return traceJob(source, job, run, () => this.#start(job, attempt, run));
  }

  /**
   * The first version stored a running job as only the number of its attempt. Such a job counts as
   * interrupted once, and has at least one attempt left.
   */
  #stateOf(state: JobState): JobState {
    if (!isFirstVersionRun(state)) return state;
    return interruptedJob(Math.min(attemptsOf(state), this.#context.settings.attempts - 1), 1);
  }

  #trackAbandoned(returned: Promise<void>): void {
    const context = this.#context;
    if (++this.abandoned > MAX_ABANDONED_HANDLERS) {
      const problem = `more than ${MAX_ABANDONED_HANDLERS} abandoned handlers of "${context.topic}" are still running`;
      const message = `${problem}, so each further one keeps its slot; honor job.signal`;
      context.warn("QUORATE_JOB_ABANDONED", new Error(message));
    }
    void returned.then(() => {
      this.abandoned--;
      context.onChange();
    });
  }

  async #deadLetter(failed: FailedJob, operation?: ContextChange): Promise<undefined> {
    const { link, topic, settings, disconnected: signal, warn } = this.#context;
    const { group, deadLetters } = settings;
    const warning = await deadLetter({ link, topic, group, deadLetters, signal }, failed);
    const fields = logFieldsOf(failed.job, failed.attempts);
    this.#counts.deadLettered++;
    inScopeOf(operation, () => warn("QUORATE_JOB_DEAD_LETTERED", warning, fields));
    return undefined;
  }
}

function logFieldsOf(
  { key, record }: ReceivedJob,
  attempt: number,
): NonNullable<Parameters<Warn>[2]> {
  const jobId = headersOf(record)[JOB_ID_HEADER];
  return { partition: splitKey(key)[1], offset: record.offset, attempt, ...(jobId && { jobId }) };
}
