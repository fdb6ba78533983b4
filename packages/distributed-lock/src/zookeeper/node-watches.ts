import type { Connection } from "./connection.ts";

interface Watch {
  readonly waiters: Set<() => void>;
  /** The one listener that is passed to the client, which ignores duplicates. */
  readonly fire: () => void;
  /** Whether the client holds `fire`. If so, the watch is reused until it fires. */
  isRegistered: boolean;
}

/**
 * The watches of one connection. The client cannot remove a watch, so all waiters on a path share
 * one. Otherwise each waiter that times out would leak a listener until the node changes.
 */
export class NodeWatches {
  readonly #watches = new Map<string, Watch>();

  /** Calls `wake` once the node does not exist. Resolves with a function that unsubscribes. */
  onGone(connection: Connection, path: string, wake: () => void): Promise<() => void> {
    return this.#subscribe(`gone ${path}`, wake, async (fire) => {
      if (!(await connection.node(path, fire))) fire();
    });
  }

  /** Calls `wake` when the node's children change. Resolves with a function that unsubscribes. */
  onChildren(connection: Connection, path: string, wake: () => void): Promise<() => void> {
    return this.#subscribe(`children ${path}`, wake, (fire) => connection.children(path, fire));
  }

  /** Wakes all waiters. Called when the session expires, which removes its watches. */
  fireAll(): void {
    for (const name of Array.from(this.#watches.keys())) this.#fire(name);
  }

  async #subscribe(
    name: string,
    wake: () => void,
    register: (fire: () => void) => Promise<unknown>,
  ): Promise<() => void> {
    const watch = this.#watches.get(name) ?? {
      waiters: new Set(),
      fire: () => this.#fire(name),
      isRegistered: false,
    };
    this.#watches.set(name, watch);
    watch.waiters.add(wake);
    try {
      await register(watch.fire);
    } catch (error) {
      watch.waiters.delete(wake);
      const isUnused = !watch.isRegistered && watch.waiters.size === 0;
      if (isUnused && this.#watches.get(name) === watch) this.#watches.delete(name);
      throw error;
    }
    watch.isRegistered = true;
    return () => void watch.waiters.delete(wake);
  }

  #fire(name: string): void {
    const watch = this.#watches.get(name);
    this.#watches.delete(name);
    for (const wake of watch?.waiters ?? []) wake();
  }
}
