import { type Clock, pause as pauseUntilAborted } from "@quorate/runtime";
import type { Cancellation } from "@quorate/runtime/internal";

export { type Cancellation, sharedSignal, unlessAborted } from "@quorate/runtime/internal";

/**
 * A combined `AbortController` and signal for internal use. It is much cheaper to create, and does
 * not warn about more than ten listeners.
 */
export class Canceller implements Cancellation {
  #listeners: Set<() => void> | undefined;
  #reason: Error | undefined;

  get aborted(): boolean {
    return this.#reason !== undefined;
  }

  get reason(): unknown {
    return this.#reason;
  }

  /** Only the first call has an effect. */
  abort(reason: Error): void {
    if (this.#reason) return;
    this.#reason = reason;
    const listeners = this.#listeners;
    this.#listeners = undefined;
    if (listeners) for (const listener of listeners) listener();
  }

  throwIfAborted(): void {
    if (this.#reason) throw this.#reason;
  }

  addEventListener(_: "abort", listener: () => void): void {
    (this.#listeners ??= new Set()).add(listener);
  }

  removeEventListener(_: "abort", listener: () => void): void {
    this.#listeners?.delete(listener);
  }
}

/** Abort reason for requests whose result is no longer needed. Shared, to avoid a stack trace. */
export const NOT_NEEDED: Error = new Error("the result of this request is no longer needed");

/** Returns a real `AbortSignal` that follows `source`, for passing to a store. */
export function toAbortSignal(source: Cancellation): AbortSignal {
  const controller = new AbortController();
  if (source.aborted) controller.abort(source.reason);
  else source.addEventListener("abort", () => controller.abort(source.reason));
  return controller.signal;
}

/** Resolves after `ms`, or rejects with the signal's reason if the signal aborts first. */
export async function pause(clock: Clock, ms: number, signal: Cancellation): Promise<void> {
  await pauseUntilAborted(clock, ms, [signal]);
  if (signal.aborted) throw signal.reason;
}
