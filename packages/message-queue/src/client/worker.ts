import { pause } from "@quorate/runtime";
import { is, type OptionRules } from "@quorate/runtime/options/internal";
import { outsideTraces } from "@quorate/runtime/tracing/internal";
import { defaultDeadLetterTopic } from "../core/dead-letters.ts";
import { interruptionsOf } from "../core/job-state.ts";
import { splitKey } from "../core/state.ts";
import { requireName } from "../core/topics.ts";
import { QueueError, validate } from "../queue-error.ts";
import { runAsJob } from "./current-job.ts";
import { JobRunner } from "./job-runner.ts";
import { type LeaderLink, sharedController } from "./leader-link.ts";
import { GROUP_DEFAULTS, GROUP_RULES, type GroupOptions, requireGroupName } from "./membership.ts";
import { type Codec, type Message, messageOf } from "./messages.ts";
import { type WorkerMetrics, workerMetrics } from "./metrics.ts";
import { warnerOf } from "./warnings.ts";
import { WorkerSession } from "./worker-session.ts";

/** Options for `Topic.work`. */
export interface WorkOptions extends GroupOptions {
  /** Maximum number of jobs that this worker runs concurrently, up to 10,000. @default 1 */
  readonly concurrency?: number;
  /**
   * Runs the jobs of one `key` one at a time and in the order in which they were published. A job
   * that fails or is interrupted holds back the later ones until it succeeds or is dead-lettered.
   * With `false`, they can overlap on one worker, and a retry loses its place.
   *
   * @default true
   */
  readonly ordered?: boolean;
  /**
   * Number of failed attempts after which a job is dead-lettered. A job that kills its process is
   * dead-lettered after at least one crash more than this, and after three at the earliest.
   *
   * @default 5
   */
  readonly attempts?: number;
  /**
   * Delay before the second attempt, in ms. It doubles with each further attempt, and is reduced
   * by up to a quarter at random.
   *
   * @default 1_000
   */
  readonly backoffMs?: number;
  /** Maximum delay between attempts, in ms. @default 3_600_000 */
  readonly maxBackoffMs?: number;
  /**
   * Time limit for one attempt, in ms. When it expires, `job.signal` aborts, the attempt fails and
   * its slot is freed, even if the handler keeps running.
   *
   * @default Infinity
   */
  readonly timeoutMs?: number;
  /**
   * Time that running jobs have after `stop()` until `job.signal` aborts, in ms.
   *
   * @default 20_000, but at most four fifths of a given `stopTimeoutMs`
   */
  readonly graceMs?: number;
  /**
   * Maximum time that `stop()` waits for running jobs, in ms, including `graceMs`. Jobs that are
   * still running then are abandoned, and run again without losing an attempt.
   *
   * @default graceMs + rebalanceTimeoutMs, which is 25_000
   */
  readonly stopTimeoutMs?: number;
  /** The dead-letter topic, which is created when needed. @default the topic's name plus `.dead` */
  readonly deadLetters?: string;
}

/** A message that is being processed by a worker. */
export interface Job<T> extends Message<T> {
  /** The number of this attempt, from 1. It repeats after a run that did not count. */
  readonly attempt: number;
  /** How many runs since the last failed attempt ended with the death of their worker. */
  readonly interruptions: number;
  /**
   * Aborts if the job is still running when it times out, or when the worker stops or loses its
   * session. Except after a timeout, throwing once it has aborted costs no attempt.
   */
  readonly signal: AbortSignal;
}

/** A running member of a group that processes jobs. */
export interface Worker extends AsyncDisposable {
  /** Resolves when the worker has stopped. Rejects on a permanent error, such as `unknown-topic`. */
  readonly done: Promise<void>;
  /**
   * Starts no more jobs, waits up to `stopTimeoutMs` for the running ones, and leaves the group.
   * Never rejects.
   */
  stop(): Promise<void>;
  metrics(): WorkerMetrics;
}

const MAX_CONCURRENCY = 10_000;
/** With these two, a stop takes under the 30 s of Kubernetes, even if the queue is unreachable. */
const GRACE_MS = 20_000;
const ABORT_TIMEOUT_MS = 5_000;
/** Time to commit results after `stopTimeoutMs`. */
const LAST_COMMIT_MS = 2_000;
/** Time to commit results after the last job has ended. It is longer than an election. */
const REPORT_TIMEOUT_MS = 10_000;
const DURATION = is.number({ min: 0, max: Infinity });

const WORK_RULES: OptionRules<WorkOptions> = {
  ...GROUP_RULES,
  concurrency: is.integer({ min: 1, max: MAX_CONCURRENCY }),
  ordered: is.boolean,
  attempts: is.integer({ min: 1 }),
  backoffMs: is.integer({ min: 0 }),
  maxBackoffMs: is.integer({ min: 0 }),
  timeoutMs: is.number({ min: 1, max: Infinity }),
  graceMs: DURATION,
  stopTimeoutMs: DURATION,
  deadLetters: is.anything,
};

export type WorkSettings = WorkOptions & Required<Omit<WorkOptions, "signal" | "onWarning">>;

function settingsOf(topic: string, options: WorkOptions): WorkSettings {
  const given = validate.options("work", options, WORK_RULES);
  const settings = {
    ...GROUP_DEFAULTS,
    rebalanceTimeoutMs: ABORT_TIMEOUT_MS,
    concurrency: 1,
    ordered: true,
    attempts: 5,
    backoffMs: 1_000,
    maxBackoffMs: 3_600_000,
    timeoutMs: Infinity,
    graceMs: Math.min(GRACE_MS, Math.floor(0.8 * (given.stopTimeoutMs ?? Infinity))),
    deadLetters: defaultDeadLetterTopic(topic),
    ...given,
  };
  const { graceMs, rebalanceTimeoutMs, stopTimeoutMs = graceMs + rebalanceTimeoutMs } = settings;
  requireGroupName(settings.group);
  requireName(settings.deadLetters);
  if (settings.deadLetters === topic)
    throw new QueueError("invalid-option", `deadLetters must be a topic other than "${topic}"`);
  if (stopTimeoutMs < graceMs) {
    const message = `stopTimeoutMs must be at least graceMs (${graceMs}), not ${stopTimeoutMs}`;
    throw new QueueError("invalid-option", message);
  }
  return { ...settings, stopTimeoutMs };
}

/** Joins the group and processes jobs until the worker is stopped. */
export function startWorker<T>(
  link: LeaderLink,
  topic: string,
  codec: Codec<T>,
  options: WorkOptions,
  handle: (job: Job<T>) => unknown,
): Worker {
  const settings = settingsOf(topic, options);
  validate.argument("the job handler", handle, is.function);
  // The stages of a shutdown: start no more jobs, give up on reporting results, and finished.
  const stopping = sharedController();
  const disconnected = sharedController();
  const stopped = sharedController();
  const failures: unknown[] = [];
  let onIdle!: () => void;
  /** Resolves when the worker is stopping and all its jobs have ended. */
  const idle = new Promise<void>((resolve) => (onIdle = resolve));
  const context = {
    link,
    topic,
    settings,
    warn: warnerOf(topic, settings),
    stopping: stopping.signal,
    disconnected: disconnected.signal,
  };
  const runner = new JobRunner({
    ...context,
    handle: ({ key, record, state }, attempt, run) => {
      const message = messageOf(record, splitKey(key)[1], codec);
      // Spreading the message instead would be the largest cost of an empty job.
      const job = Object.assign(message, { attempt, interruptions: interruptionsOf(state) });
      const signal = { get: () => run.signal, enumerable: true, configurable: true };
      Object.defineProperty(job, "signal", signal);
      return runAsJob(topic, job, () => handle(job as Job<T>));
    },
    onChange: () => {
      session.wake();
      if (stopping.signal.aborted && runner.active === 0) onIdle();
    },
    onFailure: (error) => {
      failures.push(error);
      startStopping();
    },
  });
  const session = new WorkerSession({ ...context, runner });
  const startStopping = (): void => {
    if (stopping.signal.aborted) return;
    stopping.abort();
    session.wake();
    if (runner.active === 0) onIdle();
    const wait = (ms: number): Promise<void> => pause(link.options.clock, ms, [stopped.signal]);
    const unreachable = idle.then(() => wait(REPORT_TIMEOUT_MS));
    void Promise.race([drain(runner, settings, wait), unreachable]).then(() => {
      disconnected.abort();
      session.wake();
    });
  };
  const run = async (): Promise<void> => {
    await session.run().catch((error: unknown) => stopping.signal.aborted || failures.push(error));
    startStopping();
    // The session has ended, so another worker may get the jobs that are still running.
    runner.abortAll();
    await idle;
    await session.leave();
    stopped.abort();
    settings.signal?.removeEventListener("abort", startStopping);
    link.users.delete(user);
  };
  if (settings.signal?.aborted) startStopping();
  settings.signal?.addEventListener("abort", startStopping);
  const ended = outsideTraces(run);
  const stop = (): Promise<void> => {
    startStopping();
    return ended;
  };
  const user = {
    isWorker: true as const,
    stop,
    explain: () => explainAbandoned(runner, settings.group, topic),
  };
  link.users.add(user);
  link.onWorker?.(settings.stopTimeoutMs);
  const done = ended.then(() => {
    if (failures.length > 0) throw failures[0];
  });
  const metrics = (): WorkerMetrics =>
    workerMetrics(topic, settings.group, { ...runner.metrics(), isConnected: session.isConnected });
  return { done, stop, metrics, [Symbol.asyncDispose]: stop };
}

/** Enforces the deadlines of a shutdown. `wait` returns early once the worker has stopped. */
async function drain(
  runner: JobRunner,
  { graceMs, stopTimeoutMs }: WorkSettings,
  wait: (ms: number) => Promise<void>,
): Promise<void> {
  const deadline = wait(stopTimeoutMs);
  if (graceMs > 0) await wait(graceMs);
  runner.endGrace();
  await deadline;
  runner.abandonAll();
  await wait(LAST_COMMIT_MS);
}

function explainAbandoned({ abandoned }: JobRunner, group: string, topic: string): string[] {
  if (abandoned === 0) return [];
  const worker = `a worker of the group ${JSON.stringify(group)} on "${topic}"`;
  return [`${worker} has abandoned handlers that ignore job.signal: ${abandoned}`];
}
