import type { Clock } from "@quorate/runtime";
import { messageOf } from "@quorate/runtime/options/internal";
import { checkAborted } from "../check-aborted.ts";
import { systemDisk } from "../disk/system-disk.ts";
import { MapReduceError } from "../mapreduce-error.ts";
import type { OutputCommitter } from "../output/committer.ts";
import type { TaskError, TaskReport } from "../task-report.ts";
import { tooManyBadRecords } from "../task/bad-records.ts";
import { isPermanentFailure, taskError } from "../task/task-error.ts";
import type { MapReport, MapWork, ReduceWork, TaskProgress } from "../task/task.ts";
import { TASK, taskDetails } from "../observability/tracing.ts";
import { type AttemptId, attemptName } from "../tracker/attempt.ts";
import { Tracker } from "../tracker/tracker.ts";
import type { TrackerEffect } from "../tracker/tracker-effect.ts";
import type { TrackerInput } from "../tracker/tracker-input.ts";
import type { JobPlan } from "./job-plan.ts";
import type { Worker } from "./worker.ts";

export interface DriverOptions {
  /** The name of the job. */
  readonly job: string;
  readonly plan: JobPlan;
  readonly workers: readonly Worker[];
  /** Runs the splits that only this thread can read, in place of the assigned worker. */
  readonly inThisThread: Worker;
  readonly committer: OutputCommitter;
  /** The parent of the directories in which attempts write their runs. */
  readonly scratchDirectory: string;
  readonly maxAttempts: number;
  readonly maxBadRecords: number;
  readonly clock: Clock;
  readonly signal: AbortSignal | undefined;
  readonly onProgress: (done: TaskProgress, tracker: Tracker<MapReport>) => void;
}

/**
 * Carries out the tracker's decisions on the workers of this process. A thread's death counts as a
 * failed attempt and not as a lost worker: its files are still present, and it is restarted.
 */
export class JobDriver {
  readonly #options: DriverOptions;
  readonly plan: JobPlan;
  readonly tracker: Tracker<MapReport>;
  readonly #inputs: TrackerInput<MapReport>[] = [];
  readonly #running = new Set<Promise<void>>();
  readonly #errors = new Map<string, MapReduceError>();
  #isApplying = false;
  #settle: { readonly resolve: () => void; readonly reject: (error: unknown) => void } | undefined;
  failedAttempts = 0;
  /** The time at which the last map task finished. */
  mappedAtMs: number | undefined;

  constructor(options: DriverOptions) {
    this.#options = options;
    this.plan = options.plan;
    const { maps, reduces } = options.plan;
    const { maxAttempts } = options;
    this.tracker = new Tracker(
      { maps: maps.map(({ split: { hosts } }) => ({ ...(hosts && { hosts }) })), reduces },
      { speculation: false, maxAttempts, stalledMs: Number.MAX_SAFE_INTEGER },
    );
  }

  /** Resolves when every task is committed. Rejects with the job's error. */
  async run(): Promise<void> {
    const { signal, workers } = this.#options;
    checkAborted(signal);
    const abort = (): void => {
      this.#abort(new MapReduceError("aborted", "the job was aborted", { cause: signal!.reason }));
    };
    signal?.addEventListener("abort", abort, { once: true });
    try {
      await new Promise<void>((resolve, reject) => {
        this.#settle = { resolve, reject };
        for (const index of workers.keys()) {
          this.#apply({ kind: "worker-joined", worker: String(index), host: "", slots: 1 });
        }
      });
    } finally {
      signal?.removeEventListener("abort", abort);
    }
  }

  /** Resolves when no attempt is running. Stop the workers first. */
  async drained(): Promise<void> {
    await Promise.all(this.#running);
  }

  #abort(error: MapReduceError): void {
    this.#apply({ kind: "aborted", error: this.#toTaskError(error) });
  }

  /** Applies inputs in sequence, because carrying out an effect may produce another input. */
  #apply(input: TrackerInput<MapReport>): void {
    this.#inputs.push(input);
    if (this.#isApplying) return;
    this.#isApplying = true;
    for (let next = this.#inputs.shift(); next; next = this.#inputs.shift()) {
      const effects = this.tracker.apply(next, this.#options.clock.now());
      for (const effect of effects) this.#carryOut(effect);
    }
    this.#isApplying = false;
  }

  #carryOut(effect: TrackerEffect): void {
    switch (effect.kind) {
      case "start": {
        const running = this.#start(effect.worker, effect.attempt);
        this.#running.add(running);
        void running.finally(() => this.#running.delete(running));
        return;
      }
      case "commit":
        return this.#commit(effect.attempt);
      case "cancel":
        // Happens only when the job ends, which stops all workers and removes all files.
        return;
      case "forget":
        return;
      case "job-finished":
        return this.#settle!.resolve();
      case "job-failed":
        return this.#settle!.reject(this.#errorOf(effect.error, effect.cause));
    }
  }

  async #start(worker: string, attempt: AttemptId): Promise<void> {
    const startedAtMs = this.#options.clock.now();
    try {
      const details = taskDetails(this.#options.job, attempt, undefined);
      const report = await TASK.trace(details, () => this.#run(worker, attempt));
      const tookMs = this.#options.clock.now() - startedAtMs;
      this.#apply({ kind: "attempt-finished", worker, attempt, report, tookMs });
      if (attempt.kind === "map") this.#onMapFinished(report);
      this.#reportProgress({ records: 0, bytes: 0 });
    } catch (thrown) {
      const error = taskError(thrown);
      const isRetryable = error.code === "task-failed" && !isPermanentFailure(error);
      // The attempt's files are removed only before a retry. Without one, the job fails and removes
      // all its files.
      const retry = isRetryable && !this.#isReadOnce(attempt) && this.#dropAttempt(attempt);
      if (retry) this.failedAttempts++;
      this.#apply({
        kind: "attempt-failed",
        worker,
        attempt,
        error: this.#toTaskError(error),
        retry,
      });
    }
  }

  async #run(worker: string, attempt: AttemptId): ReturnType<Worker["run"]> {
    const { workers, inThisThread, scratchDirectory, committer } = this.#options;
    const directory = `${scratchDirectory}/${attemptName(attempt)}`;
    systemDisk.makeDirectory(directory);
    const outputDirectory = this.#writesOutput(attempt)
      ? committer.makeAttemptDirectory(attempt)
      : directory;
    const runner = this.#isReadOnce(attempt) ? inThisThread : workers[Number(worker)]!;
    return runner.run({ work: this.#work(attempt), directory, outputDirectory }, (done) => {
      this.tracker.progressed(worker, attempt, this.#options.clock.now());
      this.#reportProgress(done);
    });
  }

  #work({ kind, task, attempt }: AttemptId): MapWork | ReduceWork {
    if (kind === "map") return { ...this.plan.maps[task]!, attempt };
    const segments = this.tracker
      .mapOutputs()!
      .flatMap(({ report }) => report.segments.filter(({ partition }) => partition === task));
    return { kind, task, attempt, segments };
  }

  #onMapFinished({ skipped }: TaskReport): void {
    const { completed, tasks } = this.tracker.state.maps;
    if (completed === tasks.length) this.mappedAtMs ??= this.#options.clock.now();
    if (skipped === 0) return; // Avoids summing over all tasks in the common case.
    const tooMany = tooManyBadRecords(this.tracker.skipped(), this.#options.maxBadRecords);
    if (tooMany) this.#abort(tooMany);
  }

  #commit(attempt: AttemptId): void {
    try {
      this.#options.committer.commitTask(attempt);
      this.#apply({ kind: "committed", attempt });
    } catch (thrown) {
      const error = taskError(thrown);
      if (error.code !== "output-failed") return this.#abort(error);
      this.#apply({ kind: "commit-failed", attempt, error: this.#toTaskError(error) });
    }
  }

  /** Removes the files of a failed attempt. Returns false if the disk fails. */
  #dropAttempt(attempt: AttemptId): boolean {
    try {
      systemDisk.remove(`${this.#options.scratchDirectory}/${attemptName(attempt)}`);
      if (this.#writesOutput(attempt)) this.#options.committer.dropAttempt(attempt);
      return true;
    } catch {
      return false;
    }
  }

  #reportProgress(done: TaskProgress): void {
    try {
      this.#options.onProgress(done, this.tracker);
    } catch (cause) {
      const message = `onProgress threw: ${messageOf(cause)}`;
      this.#abort(new MapReduceError("task-failed", message, { cause }));
    }
  }

  #writesOutput({ kind }: AttemptId): boolean {
    return kind === "reduce" || this.plan.reduces === 0;
  }

  /** Whether the task reads data that cannot be read again, such as standard input. */
  #isReadOnce({ kind, task }: AttemptId): boolean {
    return kind === "map" && this.plan.maps[task]!.split.once === true;
  }

  /** Converts an error to plain data for the tracker, and retains the original by its message. */
  #toTaskError(error: MapReduceError): TaskError {
    const { code, message, place } = error;
    this.#errors.set(message, error);
    return { code, message, ...(place && { place }) };
  }

  #errorOf({ code, message, place }: TaskError, cause?: TaskError): MapReduceError {
    const thrown = this.#errors.get(message);
    if (thrown) return thrown;
    return new MapReduceError(code, message, { place, cause: cause && this.#errorOf(cause) });
  }
}
