import type { Clock, Timer } from "@quorate/runtime";

/** Why a worker stopped waiting for a handler that ignored its signal. */
export type AbandonReason = "stop" | "handover";

export type RunOutcome =
  | { readonly kind: "succeeded" }
  /** The handler threw after the partition's signal had aborted, or was never called. */
  | { readonly kind: "cancelled" }
  | { readonly kind: "failed"; readonly error: unknown }
  | { readonly kind: "abandoned"; readonly reason: AbandonReason };

const SUCCEEDED: RunOutcome = { kind: "succeeded" };
export const CANCELLED: RunOutcome = { kind: "cancelled" };

interface RunOptions {
  readonly clock: Clock;
  readonly timeoutMs: number;
  /** Shared by the jobs of a partition. */
  readonly signal: AbortSignal;
}

/** One call of a handler. Its outcome can be decided before the handler returns. */
export class JobRun {
  /** Never rejects. */
  readonly outcome: Promise<RunOutcome>;
  /** Resolves when the handler has returned (true) or thrown (false). */
  readonly returned: Promise<boolean>;
  hasReturned = false;
  /** Only a job with a timeout has its own controller, because creating one is slow. */
  readonly #controller: AbortController | undefined;
  readonly #timer: Timer | undefined;
  #resolve: (outcome: RunOutcome) => void = () => {};

  constructor({ clock, timeoutMs, signal }: RunOptions, handle: (signal: AbortSignal) => unknown) {
    this.outcome = new Promise((resolve) => (this.#resolve = resolve));
    if (timeoutMs !== Infinity) {
      this.#controller = new AbortController();
      this.#timer = clock.setTimer(timeoutMs, () => {
        const error = new Error(`the job timed out after ${timeoutMs} ms`);
        error.name = "TimeoutError";
        // The stack would show only this timer.
        delete error.stack;
        this.#decide({ kind: "failed", error });
        this.#controller?.abort(error);
      });
    }
    this.returned = this.#call(handle, signal);
  }

  /** Forwards the abort of the partition's signal. */
  abort(): void {
    this.#controller?.abort();
  }

  abandon(reason: AbandonReason): void {
    this.#decide({ kind: "abandoned", reason });
  }

  async #call(handle: (signal: AbortSignal) => unknown, shared: AbortSignal): Promise<boolean> {
    try {
      const result = handle(this.#controller?.signal ?? shared);
      // The handler may have stopped the worker before this run was registered.
      if (shared.aborted) this.abort();
      await result;
      this.#decide(SUCCEEDED);
      return true;
    } catch (error) {
      this.#decide(shared.aborted ? CANCELLED : { kind: "failed", error });
      return false;
    } finally {
      this.hasReturned = true;
    }
  }

  /** The first outcome counts. */
  #decide(outcome: RunOutcome): void {
    this.#timer?.cancel();
    this.#resolve(outcome);
  }
}
