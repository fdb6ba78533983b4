import type { FailureSpan, ServerPlan, SpeedChange } from "./scenario.ts";

/**
 * A single worker with an unbounded first-in, first-out queue. Its plan is known in advance, so a
 * request's completion time is computed on arrival, without intermediate events.
 */
export class SimulatedServer {
  readonly #changes: readonly SpeedChange[];
  readonly #failures: readonly FailureSpan[];
  #freeAtMs = 0;
  /** Index of the speed change in effect when the latest request starts. It never decreases. */
  #changeAt = 0;
  #failureAt = 0;
  /** Number of requests that are queued or being served. */
  inFlight = 0;

  constructor({ speed, changes = [], failures = [] }: ServerPlan) {
    this.#changes = [{ fromMs: -Infinity, speed }, ...changes];
    this.#failures = failures;
  }

  /** Returns the time until a request arriving now fails, if it does. `nowMs` must not decrease. */
  failsAfterMs(nowMs: number): number | undefined {
    while ((this.#failures[this.#failureAt]?.untilMs ?? Infinity) <= nowMs) this.#failureAt++;
    const failure = this.#failures[this.#failureAt];
    return failure !== undefined && failure.fromMs <= nowMs ? failure.afterMs : undefined;
  }

  /** Enqueues a request that takes `work` ms at speed 1, and returns its completion time. */
  accept(nowMs: number, work: number): number {
    const startMs = Math.max(nowMs, this.#freeAtMs);
    while ((this.#changes[this.#changeAt + 1]?.fromMs ?? Infinity) <= startMs) this.#changeAt++;
    this.#freeAtMs = this.#endOf(startMs, work);
    return this.#freeAtMs;
  }

  /** Returns the completion time of a request without enqueuing it. Only the oracle uses this. */
  wouldEndAtMs(nowMs: number, work: number): number {
    return this.#endOf(Math.max(nowMs, this.#freeAtMs), work);
  }

  #endOf(startMs: number, work: number): number {
    let atMs = startMs;
    let left = work;
    for (let change = this.#changeAt; ; change++) {
      const speed = (this.#changes[change] as SpeedChange).speed;
      const nextMs = this.#changes[change + 1]?.fromMs ?? Infinity;
      if (nextMs <= atMs) continue;
      const endMs = speed === 0 ? Infinity : atMs + left / speed;
      if (endMs <= nextMs) return endMs;
      left -= (nextMs - atMs) * speed;
      atMs = nextMs;
    }
  }
}
