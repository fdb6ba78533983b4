import { ThreadLogs } from "@quorate/runtime/threads/internal";
import type { ThreadData } from "./thread-messages.ts";
import { ThreadWorker } from "./thread-worker.ts";

/** The worker threads of one run, which the steps of a chain share. */
export class RunThreads {
  readonly #count: number;
  #workers: readonly ThreadWorker[] = [];

  constructor(count: number) {
    this.#count = count;
  }

  /** Returns the workers for a step. Only `data.job` may differ between steps. */
  startStep(data: ThreadData): readonly ThreadWorker[] {
    for (const worker of this.#workers) worker.startStep(data.job);
    if (this.#workers.length === 0) {
      const logs = new ThreadLogs();
      this.#workers = Array.from({ length: this.#count }, () => new ThreadWorker(data, logs));
    }
    return this.#workers;
  }

  /** Stops the threads that are running a task or cannot run another step. */
  async endStep(): Promise<void> {
    await Promise.all(this.#workers.map((worker) => worker.endStep()));
  }

  async stop(): Promise<void> {
    await Promise.all(this.#workers.map((worker) => worker.stop()));
  }
}
