/** The workers that the master considers alive. Notifies listeners when one is declared dead. */
export class LiveWorkers {
  #alive = new Set<string>();
  readonly #listeners = new Map<string, Set<() => void>>();

  has(worker: string): boolean {
    return this.#alive.has(worker);
  }

  update(workers: readonly string[]): void {
    this.#alive = new Set(workers);
    for (const [worker, listeners] of this.#listeners) {
      if (!this.has(worker)) for (const listener of listeners) listener();
    }
  }

  onGone(worker: string, listener: () => void): () => void {
    const listeners = this.#listeners.getOrInsert(worker, new Set());
    listeners.add(listener);
    return () => {
      listeners.delete(listener);
      if (listeners.size === 0) this.#listeners.delete(worker);
    };
  }
}
