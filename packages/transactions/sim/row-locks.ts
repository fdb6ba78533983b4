/** A deadlock within one database, or a serialization failure. */
export class ConflictError extends Error {
  override readonly name = "ConflictError";
}

interface Waiter<Owner> {
  readonly owner: Owner;
  readonly grant: () => void;
  readonly fail: (error: Error) => void;
}

interface Lock<Owner> {
  holder: Owner;
  readonly queue: Waiter<Owner>[];
}

/**
 * Exclusive row locks of one database, granted in request order. Like a real server, it detects
 * deadlocks among its own transactions, but not those that span databases or involve a pool.
 */
export class RowLocks<Owner> {
  readonly #locks = new Map<string, Lock<Owner>>();
  readonly #awaited = new Map<Owner, Lock<Owner>>();

  get lockedRows(): readonly string[] {
    return [...this.#locks.keys()];
  }

  /** Each owner waits for one row at a time. @throws {ConflictError} */
  async lock(owner: Owner, row: string): Promise<void> {
    const lock = this.#locks.get(row);
    if (!lock) return void this.#locks.set(row, { holder: owner, queue: [] });
    if (lock.holder === owner) return;
    let awaited: Lock<Owner> | undefined = lock;
    while (awaited && awaited.holder !== owner) awaited = this.#awaited.get(awaited.holder);
    if (awaited) throw new ConflictError(`deadlock detected while waiting for ${row}`);
    this.#awaited.set(owner, lock);
    await new Promise<void>((grant, fail) => lock.queue.push({ owner, grant, fail }));
  }

  /** Releases the owner's locks, and fails its wait. */
  release(owner: Owner): void {
    const queue = this.#awaited.get(owner)?.queue ?? [];
    const at = queue.findIndex((waiter) => waiter.owner === owner);
    if (at >= 0) queue.splice(at, 1)[0]!.fail(new Error("the transaction was rolled back"));
    this.#awaited.delete(owner);
    for (const [row, lock] of this.#locks) {
      if (lock.holder !== owner) continue;
      const next = lock.queue.shift();
      if (!next) this.#locks.delete(row);
      else {
        lock.holder = next.owner;
        this.#awaited.delete(next.owner);
        next.grant();
      }
    }
  }
}
