import type { BadRecord, TaskError, TaskReport } from "../task-report.ts";
import type { AttemptId } from "./attempt.ts";
import { cutOff, recordUnreachable } from "./cut-off.ts";
import { slow, stalled } from "./due.ts";
import { freestWorker, placements } from "./placement.ts";
import { avoid, type TaskId, TaskLedger } from "./task-ledger.ts";
import { type JobTotals, totalsOf } from "./totals.ts";
import type { TrackerEffect } from "./tracker-effect.ts";
import type * as Input from "./tracker-input.ts";
import { type TrackerOptions, type TrackerSettings, validated } from "./tracker-options.ts";
import * as State from "./tracker-state.ts";

/** The tasks of a job. */
export interface TrackedJob {
  /** For each map task, the hosts that store its split locally. */
  readonly maps: readonly { readonly hosts?: readonly string[] }[];
  /** The number of partitions. With 0, the output of the map tasks is committed directly. */
  readonly reduces: number;
}

/** The location of a completed map task's output. */
export interface MapOutput<M extends TaskReport = TaskReport> {
  readonly attempt: AttemptId;
  readonly worker: string;
  readonly report: M;
}

/**
 * The master of the MapReduce paper (§3) as a deterministic state machine. It decides where each
 * task runs, what is retried and which attempt is accepted. It does no I/O: `apply` takes an event
 * and returns the effects to execute.
 *
 * Only the tracker authorizes commits, and it authorizes one attempt per task. Output is therefore
 * never duplicated or mixed, however many attempts run (compare Spark's SPARK-9899).
 */
export class Tracker<M extends TaskReport = TaskReport> {
  readonly #settings: TrackerSettings;
  readonly #state: State.TrackerState<M>;
  readonly #ledger: TaskLedger<M>;
  #effects: TrackerEffect[] = [];
  #nowMs = 0;

  /** @throws {MapReduceError} `invalid-job` if an option is invalid. */
  constructor(job: TrackedJob, options: TrackerOptions = {}, snapshot?: State.TrackerState<M>) {
    this.#settings = validated(options);
    this.#state = snapshot
      ? structuredClone(snapshot)
      : {
          maps: State.newPhase("map", job.maps),
          reduces: State.newPhase(
            "reduce",
            Array.from({ length: job.reduces }, () => ({})),
          ),
          workers: [],
        };
    this.#ledger = new TaskLedger(this.#state);
  }

  /** The live state, which the next input changes in place. Do not modify it. */
  get state(): State.TrackerState<M> {
    return this.#state;
  }

  /** Returns a copy of the state, from which a tracker with the same job and options can resume. */
  snapshot(): State.TrackerState<M> {
    return structuredClone(this.#state);
  }

  /** Applies an input and returns its effects. `nowMs` is only recorded for `due`. */
  apply(input: Input.TrackerInput<M>, nowMs: number): readonly TrackerEffect[] {
    if (this.#state.outcome) return [];
    this.#nowMs = nowMs;
    this.#effects = [];
    this.#dispatch(input);
    if (!this.#state.outcome) this.#schedule();
    return this.#effects;
  }

  /** Returns the inputs caused by elapsed time. Call it about once a second and apply them. */
  due(nowMs: number): readonly Input.TrackerInput<M>[] {
    if (this.#state.outcome) return [];
    return [
      ...stalled(this.#state, this.#settings, nowMs),
      ...slow(this.#state, this.#settings, nowMs),
    ];
  }

  /** Records an attempt's progress. This affects only `due`. */
  progressed(worker: string, attempt: AttemptId, nowMs: number): void {
    const running = this.#ledger.running(worker, attempt);
    if (running) running.progressAtMs = nowMs;
  }

  /** Whether the attempt should be running on this worker. */
  isRunning(worker: string, attempt: AttemptId): boolean {
    return this.#ledger.running(worker, attempt) !== undefined;
  }

  /** Returns the attempts that should be running on this worker. */
  attemptsOn(worker: string): readonly AttemptId[] {
    return this.#ledger.phases.flatMap(({ kind, tasks }) =>
      tasks.flatMap(({ running }, task) =>
        running
          .filter((each) => each.worker === worker)
          .map(({ attempt }) => ({ kind, task, attempt })),
      ),
    );
  }

  /** Whether this is its task's accepted attempt, whose output must be retained. */
  counts(worker: string, attempt: AttemptId): boolean {
    const { status, result } = this.#ledger.task(attempt) ?? {};
    if (status !== "completed" && status !== "committing") return false;
    return result?.attempt === attempt.attempt && result.worker === worker;
  }

  /**
   * Returns the output of all map tasks in order, for a reduce attempt that is starting. Returns
   * `undefined` while a map is being rerun; the reduce must then wait, or it would miss records.
   */
  mapOutputs(): readonly MapOutput<M>[] | undefined {
    const { tasks, completed } = this.#state.maps;
    if (completed < tasks.length) return undefined;
    return tasks.map(({ result }, task) => {
      const { attempt, worker, report } = result!;
      return { attempt: { kind: "map", task, attempt }, worker, report };
    });
  }

  totals(): JobTotals {
    return totalsOf(this.#state);
  }

  /** Counts the skipped records. Unlike `totals`, it includes tasks that are being committed. */
  skipped(): number {
    return this.#state.maps.tasks.reduce(
      (sum, { result }) => sum + (result?.report.skipped ?? 0),
      0,
    );
  }

  /** Returns the records that the map tasks skipped, in task order. */
  badRecords(): readonly BadRecord[] {
    return this.#state.maps.tasks.flatMap(({ result }) => result?.report.badRecords ?? []);
  }

  #dispatch(input: Input.TrackerInput<M>): void {
    switch (input.kind) {
      case "worker-joined":
        return this.#joined(input);
      case "worker-lost":
        return this.#lost(input);
      case "attempt-finished":
        return this.#finished(input);
      case "attempt-failed":
        return this.#failed(input);
      case "fetch-failed":
        return this.#fetchFailed(input);
      case "committed":
        return this.#committed(input.attempt);
      case "commit-failed":
        return this.#commitFailed(input);
      case "back-up":
        return this.#backUp(input);
      case "restarted":
        return this.#restarted();
      case "aborted":
        return this.#fail(input.error);
    }
  }

  #joined({ worker, host, slots, holds }: Input.WorkerJoined): void {
    const { workers } = this.#state;
    const known = workers.find(({ id }) => id === worker);
    // A rejoin also clears the blame for failed fetches, and an exclusion that followed from it.
    const fresh = { isMissing: false, apartFrom: [], suspected: 0, isCutOff: false };
    if (known) Object.assign(known, { host, slots, ...fresh });
    else workers.push({ id: worker, host, slots, busy: 0, ...fresh });
    for (const { running } of this.#ledger.phases.flatMap(({ tasks }) => tasks)) {
      for (const each of running) if (each.worker === worker) each.progressAtMs = this.#nowMs;
    }
    if (!holds) return;
    const held = new Set(holds.map(({ task, attempt }) => `${task}-${attempt}`));
    this.#redoMaps(
      (result, task) => result.worker === worker && !held.has(`${task}-${result.attempt}`),
    );
  }

  #lost({ worker: id, keepsOutput = false, isPlanned }: Input.WorkerLost): void {
    const { workers } = this.#state;
    const at = workers.findIndex((worker) => worker.id === id);
    if (at < 0) return;
    workers.splice(at, 1);
    for (const { kind, tasks } of this.#ledger.phases) {
      for (const [number, task] of tasks.entries()) {
        const ran = task.running.findIndex(({ worker }) => worker === id);
        if (ran < 0) continue;
        task.running.splice(ran, 1);
        this.#ledger.idleIfNotRunning({ kind, task: number });
        if (!isPlanned) this.#countLoss({ kind, task: number }, "workers died while running it");
        if (this.#state.outcome) return;
      }
    }
    if (!keepsOutput) this.#redoMaps(({ worker }) => worker === id);
  }

  /**
   * Reruns completed maps whose output was lost with its worker, as long as a reduce may need it.
   * Completed reduces are never rerun (MapReduce paper, §3.3).
   */
  #redoMaps(isGone: (result: State.TaskResult<M>, task: number) => boolean): void {
    const { maps, reduces } = this.#state;
    if (reduces.completed === reduces.tasks.length) return;
    for (const [number, task] of maps.tasks.entries()) {
      if (task.status === "completed" && isGone(task.result!, number)) this.#ledger.redo(number);
    }
  }

  /** The first attempt to finish wins. A stale one's output is deleted, unless it is the winner. */
  #finished({ worker, attempt, report, tookMs }: Input.AttemptFinished<M>): void {
    if (!this.#ledger.end(worker, attempt)) {
      if (!this.counts(worker, attempt)) this.#effects.push({ kind: "forget", worker, attempt });
      return;
    }
    const task = this.#ledger.task(attempt)!;
    for (const other of Array.from(task.running)) this.#cancel(attempt, other);
    task.result = { attempt: attempt.attempt, worker, report, tookMs };
    if (attempt.kind === "map" && this.#state.reduces.tasks.length > 0) {
      this.#ledger.complete(attempt);
    } else {
      task.status = "committing";
      this.#effects.push({ kind: "commit", worker, attempt });
    }
  }

  #failed({ worker, attempt, error, retry }: Input.AttemptFailed): void {
    if (!this.#ledger.end(worker, attempt)) return;
    if (!retry) return this.#fail(error);
    this.#countFailure(attempt, worker, error);
    this.#ledger.idleIfNotRunning(attempt);
  }

  #fetchFailed({ worker, attempt, maps }: Input.FetchFailed): void {
    if (!this.#ledger.end(worker, attempt)) return;
    // Either side's network may be at fault, so retry elsewhere without counting a failure.
    avoid(this.#ledger.task(attempt)!, worker);
    this.#ledger.idleIfNotRunning(attempt);
    for (const map of maps) {
      const task = this.#state.maps.tasks[map.task];
      if (task?.status !== "completed" || task.result?.attempt !== map.attempt) continue;
      const source = task.result.worker;
      recordUnreachable(this.#state.workers, worker, source);
      if (++task.fetchFailures < this.#settings.maxFetchFailures) continue;
      // The map's worker is unreachable, which counts as a lost worker and not as a task failure.
      avoid(task, source);
      this.#ledger.redo(map.task);
      this.#suspect(worker, source);
      this.#countLoss(map, "workers died while running it or could not serve its output");
      if (this.#state.outcome) return;
    }
  }

  /** Blames one of two workers for a failed fetch. If that excludes it, reruns its tasks. */
  #suspect(fetcher: string, source: string): void {
    const worker = cutOff(this.#state.workers, fetcher, source)?.id;
    if (worker === undefined) return;
    for (const attempt of this.attemptsOn(worker)) {
      this.#cancel(attempt, this.#ledger.running(worker, attempt)!);
      this.#ledger.idleIfNotRunning(attempt);
    }
    this.#redoMaps((result) => result.worker === worker);
  }

  #committed(attempt: AttemptId): void {
    const task = this.#ledger.task(attempt);
    if (task?.status !== "committing" || task.result?.attempt !== attempt.attempt) return;
    this.#ledger.complete(attempt);
  }

  #commitFailed({ attempt, error }: Input.CommitFailed): void {
    const task = this.#ledger.task(attempt);
    if (task?.status !== "committing" || task.result?.attempt !== attempt.attempt) return;
    const { worker } = task.result;
    delete task.result;
    this.#ledger.makeIdle(attempt);
    this.#countFailure(attempt, worker, error);
  }

  #backUp({ task: id }: Input.BackUp): void {
    const task = this.#ledger.task(id);
    if (task?.status !== "in-progress" || task.running.length !== 1) return;
    const worker = freestWorker(this.#state, task);
    if (worker) this.#start(id, worker);
  }

  #restarted(): void {
    for (const worker of this.#state.workers) worker.isMissing = true;
    for (const { kind, tasks } of this.#ledger.phases) {
      for (const [task, { status, result, running }] of tasks.entries()) {
        for (const each of running) each.startedAtMs = each.progressAtMs = this.#nowMs;
        if (status !== "committing") continue;
        const { worker, attempt } = result!;
        this.#effects.push({ kind: "commit", worker, attempt: { kind, task, attempt } });
      }
    }
  }

  /** Counts a lost worker, and fails the job at `maxLostWorkers`. */
  #countLoss(id: TaskId, reason: string): void {
    const task = this.#ledger.task(id)!;
    if (++task.lostWorkers < this.#settings.maxLostWorkers) return;
    const message = `${id.kind} task ${id.task}: ${task.lostWorkers} ${reason}`;
    this.#fail({ code: "task-failed", message });
  }

  /** Counts a failed attempt, and fails the job at `maxAttempts`. */
  #countFailure(id: AttemptId, worker: string, error: TaskError): void {
    const task = this.#ledger.task(id)!;
    avoid(task, worker);
    if (++task.failures < this.#settings.maxAttempts || this.#state.outcome) return;
    const message = `${id.kind} task ${id.task} failed ${task.failures} times: ${error.message}`;
    this.#fail({ ...error, code: "task-failed", message }, error);
  }

  #fail(error: TaskError, cause?: TaskError): void {
    this.#cancelAll();
    this.#state.outcome = { kind: "failed", error, ...(cause && { cause }) };
    this.#effects.push({ kind: "job-failed", error, ...(cause && { cause }) });
  }

  #schedule(): void {
    const { maps, reduces } = this.#state;
    const last = reduces.tasks.length > 0 ? reduces : maps;
    if (last.completed === last.tasks.length) {
      this.#cancelAll();
      this.#state.outcome = { kind: "finished" };
      this.#effects.push({ kind: "job-finished" });
      return;
    }
    for (const { task, worker } of placements(this.#state)) this.#start(task, worker);
  }

  #start(id: TaskId, worker: State.WorkerState): void {
    const attempt = this.#ledger.begin(id, worker, this.#nowMs);
    this.#effects.push({ kind: "start", worker: worker.id, attempt: { ...id, attempt } });
  }

  #cancel({ kind, task }: TaskId, { attempt, worker }: State.RunningAttempt): void {
    const id = { kind, task, attempt };
    this.#ledger.end(worker, id);
    this.#effects.push({ kind: "cancel", worker, attempt: id });
  }

  #cancelAll(): void {
    for (const { kind, tasks } of this.#ledger.phases) {
      for (const [task, { running }] of tasks.entries()) {
        for (const each of Array.from(running)) this.#cancel({ kind, task }, each);
      }
    }
  }
}
