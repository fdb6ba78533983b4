/**
 * Releases resources in the reverse order of their acquisition. Unlike
 * `AsyncDisposableStack`, it can be run again, and every caller gets the first error.
 */
export class CleanupStack implements AsyncDisposable {
  readonly #steps: (() => unknown)[] = [];
  #lastRun: Promise<void> = Promise.resolve();
  #isRunning = false;

  /** Adds a step. One added during `run` is part of that run; a later one needs another call. */
  add(step: () => unknown): void {
    this.#steps.push(step);
  }

  /**
   * Runs and awaits each step once, the last added first, and continues after a step fails. Calling
   * it again without new steps gives the same outcome.
   *
   * @throws The first error that a step threw, after all steps have run.
   */
  run(): Promise<void> {
    if (!this.#isRunning && this.#steps.length > 0) this.#lastRun = this.#runSteps();
    return this.#lastRun;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.run();
  }

  async #runSteps(): Promise<void> {
    this.#isRunning = true;
    const errors: unknown[] = [];
    for (let step = this.#steps.pop(); step; step = this.#steps.pop()) {
      try {
        await step();
      } catch (error) {
        errors.push(error);
      }
    }
    this.#isRunning = false;
    if (errors.length > 0) throw errors[0];
  }
}
