import type { Contender } from "../src/index.ts";

/** The true current state of a store's queues, whether or not any client knows it. */
export interface Queues {
  names(): readonly string[];
  /** Returns the contenders in queue order. */
  contenders(queue: string): readonly Contender[];
}

/** Receives a store's events. The methods never throw; a violation fails the simulation. */
export interface StoreObserver {
  /**
   * A call took effect or, if it removes contenders, may take effect from now on. A renewal counts
   * from `atMs` on the simulator's clock or later.
   */
  called(
    client: string,
    call: { readonly method: string; readonly values: readonly unknown[] },
    result: unknown,
    atMs: number,
  ): void;
  changed(): void;
  /** A contender left, and the watches of `clients` fired. Each client is listed once. */
  notified(queue: string, ref: string, clients: readonly string[]): void;
}
