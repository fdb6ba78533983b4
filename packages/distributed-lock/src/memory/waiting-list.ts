import type { StoreCall } from "../store/coordination-store.ts";

/** Pending calls, grouped by the name of the event that they wait for. */
export class WaitingList {
  readonly #waiting = new Map<string, Set<() => void>>();

  /** Resolves at the next `wake(name)`. Rejects with the signal's reason if it aborts first. */
  async wait(name: string, { signal }: StoreCall = {}): Promise<void> {
    signal?.throwIfAborted();
    const waiting = this.#waiting.getOrInsertComputed(name, () => new Set());
    await new Promise<void>((resolve, reject) => {
      const leave = (): void => {
        signal?.removeEventListener("abort", abort);
        waiting.delete(wake);
        if (waiting.size === 0 && this.#waiting.get(name) === waiting) this.#waiting.delete(name);
      };
      const wake = (): void => {
        leave();
        resolve();
      };
      const abort = (): void => {
        leave();
        reject(signal!.reason as Error);
      };
      waiting.add(wake);
      signal?.addEventListener("abort", abort);
    });
  }

  /** Resolves the calls that wait for `name`, and returns their number. */
  wake(name: string): number {
    const waiting = this.#waiting.get(name);
    if (!waiting) return 0;
    const count = waiting.size;
    for (const wake of Array.from(waiting)) wake();
    return count;
  }
}
