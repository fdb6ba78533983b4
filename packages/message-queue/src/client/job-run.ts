import type { Clock, Timer } from "@quorate/runtime";

export type RunOutcome =
  | { readonly kind: "succeeded" }
  /** The handler threw after the worker had aborted its signal. */
  | { readonly kind: "cancelled" }
  | { readonly kind: "failed"; readonly error: unknown }
  /** The worker stopped waiting for a handler that ignored its signal. */
  | { readonly kind: "abandoned" };

const SUCCEEDED: RunOutcome = { kind: "succeeded" };

/** One call of a handler. Its outcome can be decided before the handler returns. */
export class JobRun {
  /** Never rejects. */
  readonly outcome: Promise<RunOutcome>;
  hasReturned = false;
  #controller: AbortController | undefined;
  #timer: Timer | undefined;
  #isDecided = false;
  #resolve: (outcome: RunOutcome) => void = () => {};

  constructor() {
    this.outcome = new Promise((resolve) => (this.#resolve = resolve));
  }

  /** Created on first use, because creating a controller costs more than an empty job. */
  get signal(): AbortSignal {
    return (this.#controller ??= new AbortController()).signal;
  }

  /** Resolves when the handler has returned or thrown. */
  async start(handle: () => unknown, clock: Clock, timeoutMs: number): Promise<void> {
    if (timeoutMs !== Infinity) {
      this.#timer = clock.setTimer(timeoutMs, () => {
        const error = new Error(`the job timed out after ${timeoutMs} ms`);
        error.name = "TimeoutError";
        // The stack would show only this timer.
        delete error.stack;
        this.abort(error);
        this.#decide({ kind: "failed", error });
      });
    }
    try {
      await handle();
      this.#decide(SUCCEEDED);
    } catch (error) {
      const isAborted = this.#controller?.signal.aborted;
      this.#decide(isAborted ? { kind: "cancelled" } : { kind: "failed", error });
    } finally {
      this.hasReturned = true;
    }
  }

  abort(reason?: Error): void {
    if (!this.#isDecided) (this.#controller ??= new AbortController()).abort(reason);
  }

  abandon(): void {
    this.abort();
    this.#decide({ kind: "abandoned" });
  }

  /** The first outcome counts. */
  #decide(outcome: RunOutcome): void {
    this.#isDecided = true;
    this.#timer?.cancel();
    this.#resolve(outcome);
  }
}
