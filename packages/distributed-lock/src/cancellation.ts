import { type Abortable, type Clock, pause as pauseUntilAborted } from "@quorate/runtime";

/** The part of `AbortSignal` that cancels a wait. */
export type Cancellation = Abortable & Pick<AbortSignal, "reason">;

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

const sharedSignals = new WeakMap<AbortSignal, SharedSignal>();

/** Wraps a caller's signal so that any number of concurrent waits add only one listener to it. */
export function sharedSignal(signal: AbortSignal): Cancellation {
  const existing = sharedSignals.get(signal);
  if (existing) return existing;
  const shared = new SharedSignal(signal);
  sharedSignals.set(signal, shared);
  return shared;
}

/** Subscribes to the wrapped signal only while it has listeners of its own. */
class SharedSignal implements Cancellation {
  readonly #signal: AbortSignal;
  readonly #listeners = new Set<() => void>();
  readonly #notify = (): void => {
    for (const listener of Array.from(this.#listeners)) listener();
  };

  constructor(signal: AbortSignal) {
    this.#signal = signal;
  }

  get aborted(): boolean {
    return this.#signal.aborted;
  }

  get reason(): unknown {
    return this.#signal.reason;
  }

  addEventListener(_: "abort", listener: () => void): void {
    this.#listeners.add(listener);
    this.#signal.addEventListener("abort", this.#notify); // EventTarget ignores duplicates.
  }

  removeEventListener(_: "abort", listener: () => void): void {
    this.#listeners.delete(listener);
    if (this.#listeners.size === 0) this.#signal.removeEventListener("abort", this.#notify);
  }
}

/** Resolves after `ms`, or rejects with the signal's reason if the signal aborts first. */
export async function pause(clock: Clock, ms: number, signal: Cancellation): Promise<void> {
  await pauseUntilAborted(clock, ms, [signal]);
  if (signal.aborted) throw signal.reason;
}

/** Settles like `promise`, or rejects with the signal's reason if the signal aborts first. */
export function unlessAborted<T>(signal: Cancellation, promise: Promise<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    const abort = (): void => reject(signal.reason as Error);
    signal.addEventListener("abort", abort);
    void promise.then(resolve, reject).then(() => signal.removeEventListener("abort", abort));
  });
}
