import { type Clock, pause, type Random, systemClock, systemRandom } from "@quorate/runtime";
import {
  CLOCK_AND_RANDOM,
  is,
  type OptionRules,
  required,
} from "@quorate/runtime/options/internal";
import { outsideTraces } from "@quorate/runtime/tracing/internal";
import type { Transport } from "@quorate/transport";
import type { Disk } from "../disk/disk.ts";
import { systemDisk } from "../disk/system-disk.ts";
import { validate } from "../mapreduce-error.ts";
import { type WorkerMetrics, workerMetrics } from "../observability/metrics.ts";
import { type AttemptId, attemptName } from "../tracker/index.ts";
import { decode, encode } from "./json-bytes.ts";
import { LiveWorkers } from "./live-workers.ts";
import { MapOutputs } from "./map-outputs.ts";
import { SYNC_RESPONSE } from "./message-rules.ts";
import {
  type Assignment,
  type Ended,
  type JobStep,
  NUDGE,
  SEGMENTS,
  type SegmentsRequest,
  SYNC,
  type Sync,
  type SyncResponse,
} from "./protocol.ts";
import { type AttemptDependencies, runAttempt } from "./run-attempt.ts";
import type { RunTask } from "./run-task.ts";
import { validatedWorker, type WorkerOptions, type WorkerSettings } from "./worker-options.ts";

/** Dependencies of `startWorker`. */
export interface WorkerDependencies {
  /** A started transport. */
  readonly transport: Transport;
  readonly runTask: RunTask;
  /** @default systemDisk */
  readonly disk?: Disk;
  /** @default systemClock */
  readonly clock?: Clock;
  /**
   * Generates the worker's ID, which must differ after every restart.
   *
   * @default systemRandom
   */
  readonly random?: Random;
}

const DEPENDENCY_RULES: OptionRules<WorkerDependencies> = {
  transport: required(is.transport("request", "onMessage", "onStream")),
  runTask: required(is.function),
  disk: is.object("a Disk", ["open", "create"]),
  ...CLOCK_AND_RANDOM,
};

/** A worker, which runs the tasks that masters assign to it, one job at a time. */
export interface Worker {
  /**
   * The worker's current ID. It changes if the worker rejoins a job whose state it has discarded,
   * which happens when it reached the master of another job in between.
   */
  readonly id: string;
  /**
   * Aborts the running attempts and notifies the master, which reassigns the worker's tasks without
   * counting a failure. Waits up to 10 seconds for the attempts to end, and deletes the worker's
   * files.
   */
  stop(): Promise<void>;
  [Symbol.asyncDispose](): Promise<void>;
  metrics(): WorkerMetrics;
}

/**
 * Starts a worker, which finds a master and joins it. If the worker's process dies, the master
 * detects that by the missing heartbeats.
 *
 * @throws {MapReduceError} `invalid-job`.
 * @throws {FileSystemError} If the worker's directory cannot be created.
 */
export async function startWorker(
  options: WorkerOptions,
  dependencies: WorkerDependencies,
): Promise<Worker> {
  const { transport } = validate.options("startWorker", dependencies, DEPENDENCY_RULES);
  const settings = validatedWorker(options, transport.nodeId);
  const worker = new ClusterWorker(settings, dependencies);
  outsideTraces(() => worker.begin());
  return worker;
}

/** Number of discarded job steps that a worker remembers. The oldest is evicted first. */
const MAX_DISCARDED_STEPS = 1_000;
/** How long `stop` waits for attempts that ignore their abort signal. */
const STOP_TIMEOUT_MS = 10_000;
/** The names of attempt directories. Anything else in the worker's directory is left alone. */
const ATTEMPT_NAME = /^(map|reduce)-\d+-\d+$/;

interface Run {
  readonly attempt: AttemptId;
  readonly controller: AbortController;
  readonly ended: Promise<void>;
  /** Whether the attempt has made progress that the next sync must report. */
  hasProgressed: boolean;
}

class ClusterWorker implements Worker {
  readonly #firstId: string;
  readonly #settings: WorkerSettings;
  readonly #transport: Transport;
  readonly #disk: Disk;
  readonly #clock: Clock;
  readonly #outputs: MapOutputs;
  /** The attempts that occupy a slot, by name. An aborted attempt stays until it has ended. */
  readonly #running = new Map<string, Run>();
  readonly #alive = new LiveWorkers();
  readonly #stopped = new AbortController();
  readonly #attemptDependencies: Omit<AttemptDependencies, "of" | "worker">;
  /** Job steps whose attempts and map outputs were discarded under the current ID. */
  readonly #discardedSteps = new Set<string>();
  readonly #counts = { completedAttempts: 0, failedAttempts: 0 };
  #hasMaster = false;
  #rejoins = 0;
  /** Results of attempts. Every sync repeats them until a `work` response acknowledges them. */
  #ended: Ended[] = [];
  /** The job to which `#runId`, `#step` and `#epoch` refer. Undefined between jobs. */
  #job: string | undefined;
  /** Sent back to the master, which thereby detects state from an earlier run with this job ID. */
  #runId: string | undefined;
  #step = 0;
  #stepEnded = new AbortController();
  /** The highest master epoch seen in this step. Responses with a lower one are ignored. */
  #epoch = 0;
  /** The index in `settings.masters` of the master to sync with. */
  #master = 0;
  /**
   * Each master's `deadAfterMs`, by index. It limits the wait for a slow response, because after
   * that time the master has declared this worker dead anyway.
   */
  readonly #deadAfterMs: (number | undefined)[] = [];
  /** Whether the master asked this worker to join, so that syncs must list its map outputs. */
  #isJoining = false;
  /** Whether to sync again without waiting for the next heartbeat. */
  #isSyncDue = true;
  #wake: () => void = () => {};
  #syncLoopDone: Promise<void> = Promise.resolve();
  #stopping: Promise<void> | undefined;
  #unsubscribes: readonly (() => void)[] = [];

  constructor(
    settings: WorkerSettings,
    {
      transport,
      runTask,
      disk = systemDisk,
      clock = systemClock,
      random = systemRandom,
    }: WorkerDependencies,
  ) {
    this.#firstId = `${transport.nodeId}#${Math.floor(random.next() * 2 ** 48).toString(36)}`;
    this.#settings = settings;
    this.#transport = transport;
    this.#disk = disk;
    this.#clock = clock;
    this.#outputs = new MapOutputs(disk, clock, settings.fetchTimeoutMs);
    this.#attemptDependencies = {
      settings,
      transport,
      clock,
      disk,
      outputs: this.#outputs,
      alive: this.#alive,
      runTask,
    };
  }

  get id(): string {
    return this.#rejoins === 0 ? this.#firstId : `${this.#firstId}.${this.#rejoins}`;
  }

  metrics(): WorkerMetrics {
    return workerMetrics({
      hasMaster: this.#hasMaster && !this.#stopped.signal.aborted,
      slots: this.#settings.slots,
      runningAttempts: this.#running.size,
      ...this.#counts,
    });
  }

  begin(): void {
    this.#disk.makeDirectory(this.#settings.directory);
    this.#removeAll(); // Left by an earlier run.
    this.#unsubscribes = [
      this.#transport.onMessage(NUDGE, () => this.#requestSync()),
      this.#transport.onStream(SEGMENTS, (_from, stream) =>
        this.#outputs.serve((request) => this.#holds(request), stream),
      ),
    ];
    this.#syncLoopDone = this.#syncLoop();
  }

  stop(): Promise<void> {
    return (this.#stopping ??= this.#shutDown());
  }

  async #shutDown(): Promise<void> {
    this.#stopped.abort();
    for (const { controller } of this.#running.values()) controller.abort();
    const attempts = [...this.#running.values()].map(({ ended }) => ended);
    const ended = Promise.all([this.#syncLoopDone, ...attempts]);
    const drained = pause(this.#clock, STOP_TIMEOUT_MS, [], ended);
    // Until the master knows, it would count missing heartbeats and failed fetches as failures.
    await this.#leave();
    for (const unsubscribe of this.#unsubscribes) unsubscribe();
    await drained;
    this.#removeAll();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  /** Notifies all masters concurrently. If that fails, the master detects the missing heartbeats. */
  async #leave(): Promise<void> {
    if (this.#job === undefined) return;
    const { masters, heartbeatMs } = this.#settings;
    const sync: Sync = { ...this.#state(), leaves: true };
    const requests = masters.map(async (master) =>
      this.#transport.request(master, SYNC, encode(sync), { timeoutMs: 2 * heartbeatMs }),
    );
    const all = Promise.allSettled(requests);
    // If the current master does not respond, another may have taken over.
    await requests[this.#master]!.catch(() => all);
  }

  async #syncLoop(): Promise<void> {
    const { signal } = this.#stopped;
    const { heartbeatMs, masters } = this.#settings;
    while (!signal.aborted) {
      this.#isSyncDue = false;
      const hasResponded = await this.#sync();
      this.#hasMaster = hasResponded;
      if (!hasResponded) this.#master = (this.#master + 1) % masters.length;
      if (this.#isSyncDue && hasResponded) continue;
      const woken = new Promise<void>((resolve) => (this.#wake = resolve));
      await pause(this.#clock, heartbeatMs, [signal], hasResponded ? woken : undefined);
    }
  }

  #requestSync(): void {
    this.#isSyncDue = true;
    this.#wake();
  }

  /** Syncs with the master once. Returns false if the worker should try the next master. */
  async #sync(): Promise<boolean> {
    const { masters, heartbeatMs } = this.#settings;
    const timeoutMs = 2 * heartbeatMs;
    const sync = { ...this.#state(), journalTimeoutMs: timeoutMs };
    let response: SyncResponse;
    try {
      const bytes = await this.#transport.request(masters[this.#master]!, SYNC, encode(sync), {
        timeoutMs,
        maxTimeoutMs: Math.max(timeoutMs, this.#deadAfterMs[this.#master] ?? 0),
        signal: this.#stopped.signal,
      });
      response = decode(bytes, SYNC_RESPONSE) as SyncResponse;
    } catch {
      for (const run of this.#running.values()) run.hasProgressed = true; // Resend the progress.
      return false;
    }
    if (this.#stopped.signal.aborted) return false;
    if (response.kind === "join") this.#deadAfterMs[this.#master] = response.deadAfterMs;
    if (response.kind === "over") return this.#onJobEnded(response.job);
    if (response.job === this.#job && response.epoch < this.#epoch) return false; // A stale master.
    if (response.job !== this.#job || response.step !== this.#step) this.#discardStep();
    if (this.#discardedSteps.has(stepKey(response))) this.#changeId();
    this.#job = response.job;
    this.#step = response.step;
    this.#epoch = response.epoch;
    this.#isJoining = response.kind === "join";
    if (response.kind === "join") this.#runId = response.runId;
    if (response.kind === "join") this.#requestSync();
    else this.#applyResponse(sync, response);
    return true;
  }

  /** Builds a sync request, and clears `hasProgressed` of the attempts that it reports. */
  #state(): Sync {
    const { host, slots } = this.#settings;
    const running = [...this.#running.values()].filter(
      ({ controller }) => !controller.signal.aborted,
    );
    const progressed = running.filter(({ hasProgressed }) => hasProgressed);
    for (const run of progressed) run.hasProgressed = false;
    return {
      worker: this.id,
      host,
      slots,
      ...(this.#job !== undefined && { job: this.#job }),
      step: this.#step,
      epoch: this.#epoch,
      runId: this.#runId,
      ...(this.#isJoining && { holds: this.#outputs.attempts }),
      running: running.map(({ attempt }) => attempt),
      progressed: progressed.map(({ attempt }) => attempt),
      ended: [...this.#ended],
    };
  }

  #applyResponse(
    sync: Sync,
    { job, step, start, cancel, forget, alive }: SyncResponse & { readonly kind: "work" },
  ): void {
    this.#alive.update(alive);
    this.#ended = this.#ended.filter((each) => !sync.ended.includes(each));
    for (const attempt of cancel) this.#running.get(attemptName(attempt))?.controller.abort();
    for (const attempt of forget) {
      this.#outputs.remove(attempt);
      this.#remove(attempt);
    }
    for (const assignment of start) {
      const name = attemptName(assignment.attempt);
      // A cancelled attempt holds its slot until it ends. The master offers skipped ones again.
      if (this.#running.has(name) || this.#running.size >= this.#settings.slots) continue;
      if (this.#ended.some(({ attempt }) => attemptName(attempt) === name)) continue;
      this.#start(assignment, { job, step });
    }
  }

  /** Always returns false, as the result of `#sync`: another master may have the next job. */
  #onJobEnded(job: string): boolean {
    if (job === this.#job) this.#discardStep();
    return false;
  }

  /** Discards all state of the current job step. */
  #discardStep(): void {
    if (this.#job !== undefined) this.#rememberDiscarded({ job: this.#job, step: this.#step });
    for (const { controller } of this.#running.values()) controller.abort();
    for (const attempt of this.#outputs.attempts) this.#remove(attempt);
    this.#outputs.clear();
    this.#ended = [];
    this.#stepEnded.abort();
    this.#stepEnded = new AbortController();
    this.#job = this.#runId = undefined;
    this.#step = this.#epoch = 0;
  }

  #rememberDiscarded(step: JobStep): void {
    const steps = this.#discardedSteps;
    steps.add(stepKey(step));
    if (steps.size > MAX_DISCARDED_STEPS) steps.delete(steps.values().next().value!);
  }

  /**
   * The master still assigns the discarded attempts and map outputs to the old ID, and would start
   * the same attempts again. A new ID makes it handle the rejoin like a restart of the worker.
   */
  #changeId(): void {
    this.#rejoins++;
    this.#discardedSteps.clear();
  }

  #holds({ worker, job, step }: SegmentsRequest): boolean {
    return worker === this.id && job === this.#job && step === this.#step;
  }

  #start(assignment: Assignment, of: JobStep): void {
    const { attempt } = assignment;
    const controller = new AbortController();
    const name = attemptName(attempt);
    const onProgress = (): void => {
      const run = this.#running.get(name);
      if (run) run.hasProgressed = true;
    };
    const place = {
      directory: this.#directoryOf(attempt),
      signal: controller.signal,
      stepEnded: this.#stepEnded.signal,
      onProgress,
    };
    const dependencies = { ...this.#attemptDependencies, worker: this.id, of };
    const ended = runAttempt(assignment, place, dependencies).then((end) => {
      this.#running.delete(name);
      const isWanted = end && !controller.signal.aborted;
      if (isWanted) {
        this.#ended.push(end);
        this.#counts[end.kind === "attempt-finished" ? "completedAttempts" : "failedAttempts"]++;
      }
      // Only a finished map attempt keeps its files, which reduce attempts will fetch.
      if (!isWanted || attempt.kind === "reduce" || end.kind !== "attempt-finished") {
        this.#outputs.remove(attempt);
        this.#remove(attempt);
      }
      this.#requestSync();
    });
    this.#running.set(name, { attempt, controller, ended, hasProgressed: false });
  }

  #directoryOf(attempt: AttemptId): string {
    return `${this.#settings.directory}/${attemptName(attempt)}`;
  }

  #remove(attempt: AttemptId): void {
    try {
      this.#disk.remove(this.#directoryOf(attempt));
    } catch {
      // The directory is removed when the worker stops or restarts.
    }
  }

  #removeAll(): void {
    const { directory } = this.#settings;
    for (const name of this.#disk.list(directory)) {
      if (ATTEMPT_NAME.test(name)) this.#disk.remove(`${directory}/${name}`);
    }
  }
}

function stepKey({ job, step }: JobStep): string {
  return `${step}/${job}`;
}
