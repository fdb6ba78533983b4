/** Runs the operations on each path one at a time, in the order of the calls. */
export class PathLocks {
  readonly #last = new Map<string, Promise<unknown>>();

  /** Locks all `names` in one step, so two calls cannot deadlock. Not reentrant. */
  async run<T>(names: readonly string[], operation: () => Promise<T>): Promise<T> {
    const result = Promise.all(names.flatMap((name) => this.#last.get(name) ?? [])).then(operation);
    const finished = result.catch(() => {});
    for (const name of names) this.#last.set(name, finished);
    try {
      return await result;
    } finally {
      for (const name of names) if (this.#last.get(name) === finished) this.#last.delete(name);
    }
  }
}
