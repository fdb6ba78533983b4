import type { Timer } from "@quorate/runtime";
import { type Cancellation, Canceller } from "../cancellation.ts";
import type { LockEnv } from "../lock-env.ts";
import { Aborted, AcquireTimeout, LockError } from "../lock-error.ts";
import { withConnectionError } from "../request.ts";
import type { Scoped } from "./lock-operations.ts";

/**
 * One caller's wait for a lock. It aborts when `waitMs` elapses, the caller's signal aborts or the
 * locks stop, and its reason is the error to throw. Dispose of it when the wait is finished.
 */
export class Wait extends Canceller {
  /** The lock that the caller is waiting for. It changes if the caller acquires several. */
  name: string;
  /** The store's last error, unless a request has succeeded since. */
  failure: LockError | undefined;
  /** The `lock:wait` of this caller, if it is traced. */
  operation: Scoped | undefined;
  /** Counts the store's responses to all callers, so a timeout can report a silent store. */
  readonly #responses: LockEnv["responses"];
  readonly #responsesAtStart: number;
  readonly #signal: Cancellation | undefined;
  readonly #stopping: Cancellation;
  readonly #timer: Timer | undefined;

  constructor(
    { clock, store, responses }: LockEnv,
    name: string,
    waitMs: number,
    signal: Cancellation | undefined,
    stopping: Cancellation,
  ) {
    super();
    this.name = name;
    this.#responses = responses;
    this.#responsesAtStart = responses.count;
    this.#signal = signal;
    this.#stopping = stopping;
    if (waitMs < Infinity) this.#timer = clock.setTimer(waitMs, () => this.#timeOut(waitMs, store));
    signal?.addEventListener("abort", this.#checkSignals);
    stopping.addEventListener("abort", this.#checkSignals);
    this.#checkSignals();
  }

  /** Called when the store has responded to a request of this caller. */
  responded(): void {
    this.#responses.count++;
    this.failure = undefined;
  }

  [Symbol.dispose](): void {
    this.#timer?.cancel();
    this.#signal?.removeEventListener("abort", this.#checkSignals);
    this.#stopping.removeEventListener("abort", this.#checkSignals);
  }

  readonly #checkSignals = (): void => {
    if (this.#stopping.aborted) {
      const message = `cannot wait for lock "${this.name}": stop() was called on these locks`;
      this.abort(new LockError("stopped", message));
    } else if (this.#signal?.aborted) {
      const cause: unknown = this.#signal.reason;
      this.abort(new Aborted(`the wait for lock "${this.name}" was aborted`, { cause }));
    }
  };

  #timeOut(waitMs: number, store: LockEnv["store"]): void {
    const { failure } = this;
    const message = `timed out after ${waitMs} ms waiting for lock "${this.name}"`;
    const isSilent = waitMs > 0 && this.#responses.count === this.#responsesAtStart;
    const silence = isSilent ? ": the lock store did not respond" : "";
    this.abort(
      failure
        ? new AcquireTimeout(`${message}: ${failure.message}`, { cause: failure.cause ?? failure })
        : new AcquireTimeout(withConnectionError(message + silence, store)),
    );
  }
}
