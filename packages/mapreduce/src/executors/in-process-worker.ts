import { setImmediate } from "node:timers/promises";
import type { Job } from "../job/job.ts";
import type { TaskReport } from "../task-report.ts";
import type { MapReport, TaskOptions, TaskProgress } from "../task/task.ts";
import { assignmentRunner, type RunAssignment } from "./assignment-runner.ts";
import type { Assignment, Worker } from "./worker.ts";

/** Runs tasks in the calling thread, and yields to its event loop between batches. */
export class InProcessWorker implements Worker {
  readonly #run: RunAssignment;
  readonly #memoryBytes: number;
  readonly #options: TaskOptions;
  readonly #stopping = new AbortController();

  constructor(job: Job, memoryBytes: number, options: TaskOptions) {
    this.#run = assignmentRunner(job);
    this.#memoryBytes = memoryBytes;
    this.#options = options;
  }

  run(
    assignment: Assignment,
    onProgress: (done: TaskProgress) => void,
  ): Promise<MapReport | TaskReport> {
    return this.#run(assignment, {
      memoryBytes: this.#memoryBytes,
      options: this.#options,
      signal: this.#stopping.signal,
      onProgress,
      yieldToEventLoop: () => setImmediate(),
    });
  }

  async stop(): Promise<void> {
    this.#stopping.abort();
  }
}
