import { Worker as Thread } from "node:worker_threads";
import { messageOf } from "@quorate/runtime/options/internal";
import { threadProgram, type ThreadLogs } from "@quorate/runtime/threads/internal";
import { outsideTraces } from "@quorate/runtime/tracing/internal";
import { hasLogger } from "@quorate/runtime/internal";
import { MapReduceError } from "../mapreduce-error.ts";
import type { TaskReport } from "../task-report.ts";
import { isOutOfMemory } from "../task/task-error.ts";
import type { MapReport, TaskProgress } from "../task/task.ts";
import type { JobReference } from "./job-reference.ts";
import { receivedError, type ThreadData, type ThreadMessage } from "./thread-messages.ts";
import type { Assignment, Worker } from "./worker.ts";

/** The part of a thread's old generation that its modules need, in MiB. */
const BASE_OLD_GENERATION_MB = 64;
const YOUNG_GENERATION_MB = 24;

interface Running {
  readonly assignment: Assignment;
  readonly onProgress: (done: TaskProgress) => void;
  readonly resolve: (report: MapReport | TaskReport) => void;
  readonly reject: (error: MapReduceError) => void;
  /** The key being reduced, if it has very many values. */
  largeGroup?: string | undefined;
}

/**
 * Runs tasks in a worker thread, which loads the job's module. If the thread dies, for example by
 * `process.exit` or a full heap, only its current attempt fails.
 */
export class ThreadWorker implements Worker {
  readonly #program = threadProgram(import.meta.url, {
    source: "./thread-main.ts",
    built: "./executors/thread-main.js",
    createError: (message) => new MapReduceError("invalid-job", message),
  });
  readonly #logs: ThreadLogs;
  readonly #heapMb: number;
  #thread: Thread | undefined;
  #data: ThreadData;
  #running: Running | undefined;
  /** Whether the thread is idle, and has reported in this step that it can load another. */
  #canReload = false;
  /**
   * Whether the thread is loading a later step. If it exits in that state, a new thread takes over
   * its assignment, and the attempt does not count as failed.
   */
  #isReloading = false;

  /** @throws {MapReduceError} `invalid-job` if a bundler left out the thread's program. */
  constructor(data: ThreadData, logs: ThreadLogs) {
    this.#logs = logs;
    this.#data = data;
    // The job's own objects may use as much memory as the task's buffers.
    const jobBytes = data.memoryBytes + (data.maxLeftoverBytes ?? 0);
    this.#heapMb = BASE_OLD_GENERATION_MB + Math.ceil(jobBytes / 2 ** 20);
  }

  /** Starts the thread ahead of its first assignment. Otherwise, `run` starts it. */
  start(): void {
    this.#thread ??= outsideTraces(() => this.#createThread());
  }

  run(
    assignment: Assignment,
    onProgress: (done: TaskProgress) => void,
  ): Promise<MapReport | TaskReport> {
    return new Promise((resolve, reject) => {
      this.#running = { assignment, onProgress, resolve, reject };
      this.#canReload = false;
      const port = (this.#thread ??= outsideTraces(() => this.#createThread()));
      port.postMessage(assignment);
    });
  }

  /** Switches to a later step of the chain. Call `endStep` first. */
  startStep(job: JobReference): void {
    const port = this.#thread;
    this.#data = { ...this.#data, job };
    this.#canReload = false;
    this.#isReloading = port !== undefined;
    port?.postMessage(job);
  }

  /** Stops the thread, unless it can run another step. */
  async endStep(): Promise<void> {
    if (!this.#canReload) await this.stop();
  }

  async stop(): Promise<void> {
    this.#isReloading = false;
    await this.#thread?.terminate();
  }

  #createThread(): Thread {
    const { program, options } = this.#program;
    const thread = new Thread(program, {
      ...options,
      workerData: { ...this.#data, forwardsLogs: hasLogger() },
      resourceLimits: {
        maxYoungGenerationSizeMb: YOUNG_GENERATION_MB,
        maxOldGenerationSizeMb: this.#heapMb,
      },
    });
    let cause: unknown;
    thread.on("message", (message: ThreadMessage) => this.#receive(message));
    thread.on("error", (error) => (cause = error));
    thread.on("exit", (code) => {
      this.#thread = undefined;
      this.#canReload = false;
      if (this.#isReloading) return this.#replaceThread();
      const running = this.#takeRunning();
      running?.reject(this.#exitError(running, code, cause));
    });
    return thread;
  }

  #replaceThread(): void {
    this.#isReloading = false;
    const running = this.#takeRunning();
    if (!running) return;
    this.run(running.assignment, running.onProgress).then(running.resolve, running.reject);
  }

  #exitError(
    { assignment: { work }, largeGroup }: Running,
    exitCode: number,
    cause: unknown,
  ): MapReduceError {
    if (isOutOfMemory(cause)) {
      const key =
        largeGroup === undefined ? "" : ` at the key ${largeGroup}, which has many values`;
      const message =
        `${work.kind} task ${work.task} ran out of memory${key}: the job's code exceeded the ` +
        `thread's heap of ${this.#heapMb} MiB; ` +
        "hold fewer objects, raise memoryBytes or use fewer workers";
      return new MapReduceError("task-failed", message, { cause });
    }
    const reason = cause === undefined ? "it exited" : messageOf(cause);
    const message = `the worker thread died: ${reason} (exit code ${exitCode})`;
    return new MapReduceError("task-failed", message, cause === undefined ? {} : { cause });
  }

  #receive(message: ThreadMessage): void {
    switch (message.kind) {
      case "progress":
        return this.#running?.onProgress(message.done);
      case "large-group":
        if (this.#running) this.#running.largeGroup = message.key;
        return;
      case "log":
        return this.#logs.log(message.line);
      case "reloaded":
        this.#isReloading = false;
        return;
      case "reload-failed":
        return void this.#thread?.terminate();
      case "done":
        this.#canReload = message.canReload;
        return this.#takeRunning()?.resolve(message.report);
      case "failed":
        return this.#takeRunning()?.reject(receivedError(message.error));
    }
  }

  #takeRunning(): Running | undefined {
    const running = this.#running;
    this.#running = undefined;
    return running;
  }
}
