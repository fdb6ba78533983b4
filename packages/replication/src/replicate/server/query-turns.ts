import type { Clock } from "@quorate/runtime";

/** After queries have run for this long, the node does other work. */
const SLICE_MS = 20;
/** The length of that pause, as a share of the slice. A commit needs several event loop turns. */
const PAUSE_SHARE = 0.1;

/**
 * Keeps a burst of queries from blocking a node. Clients take turns, and the transport limits the
 * requests of each.
 */
export class QueryTurns {
  readonly #clock: Clock;
  readonly #waiting = new Map<string, Set<() => void>>();
  /**
   * Time spent in queries. Each idle millisecond deducts `1 / PAUSE_SHARE` milliseconds from it.
   */
  #busyMs = 0;
  #lastEndMs = -Infinity;
  #isPaused = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Calls `query` now or in its turn. Rejects without calling it if the signal has aborted. */
  run<T>(client: string, signal: AbortSignal, query: () => T): Promise<T> {
    return new Promise((resolve, reject) => {
      const turn = (): void => {
        try {
          signal.throwIfAborted();
          resolve(query());
        } catch (error) {
          reject(error);
        }
      };
      if (!this.#isPaused) return this.#measure(turn);
      const turns = this.#waiting.getOrInsertComputed(client, () => new Set()).add(turn);
      signal.addEventListener("abort", () => turns.delete(turn) && turn(), { once: true });
    });
  }

  #measure(turn: () => void): void {
    const startMs = this.#clock.now();
    const restedMs = (startMs - this.#lastEndMs) / PAUSE_SHARE;
    turn();
    this.#lastEndMs = this.#clock.now();
    this.#busyMs = Math.max(0, this.#busyMs - restedMs) + this.#lastEndMs - startMs;
    if (this.#busyMs < SLICE_MS) return;
    this.#isPaused = true;
    this.#clock.setTimer(this.#busyMs * PAUSE_SHARE, () => this.#resume());
  }

  #resume(): void {
    this.#isPaused = false;
    for (const [client, turns] of this.#waiting) {
      if (this.#isPaused) return;
      this.#waiting.delete(client);
      const [turn] = turns;
      if (!turn) continue;
      turns.delete(turn);
      // This moves the client to the end of the map, where the loop reaches it again.
      this.#waiting.set(client, turns);
      this.#measure(turn);
    }
  }
}
