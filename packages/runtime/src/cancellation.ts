import type { Abortable } from "./pause.ts";

/** The part of `AbortSignal` that cancels a wait. */
export type Cancellation = Abortable & Pick<AbortSignal, "reason">;

const sharedSignals = new WeakMap<AbortSignal, SharedSignal>();

/** Wraps a caller's signal so that any number of concurrent waits add only one listener to it. */
export function sharedSignal(signal: AbortSignal): Cancellation {
  return sharedSignals.getOrInsertComputed(signal, () => new SharedSignal(signal));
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

/** Settles like `promise`, or rejects with the signal's reason if the signal aborts first. */
export function unlessAborted<T>(signal: Cancellation, promise: Promise<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    const abort = (): void => reject(signal.reason as Error);
    if (signal.aborted) abort();
    else signal.addEventListener("abort", abort);
    void promise.then(resolve, reject).then(() => signal.removeEventListener("abort", abort));
  });
}
