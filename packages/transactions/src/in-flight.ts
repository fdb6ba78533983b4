/** The work that a shutdown waits for. */
export class InFlight {
  readonly #settled = new Set<Promise<void>>();

  get size(): number {
    return this.#settled.size;
  }

  /** Adds `work` until it settles, and returns it. Its rejection counts as handled. */
  track<T>(work: Promise<T>): Promise<T> {
    const untrack = (): void => void this.#settled.delete(settled);
    const settled = work.then(untrack, untrack);
    this.#settled.add(settled);
    return work;
  }

  /** Resolves when the work that is in flight now has settled. Never rejects. */
  settled(): Promise<unknown> {
    return Promise.all(this.#settled);
  }
}
