import { warnFutureTime } from "../../warnings.ts";
import type { ProcessingTime } from "../operator-context.ts";

/**
 * Decides which watermarks of a source are too far in the future to believe. A source whose first
 * two watermarks are both that far ahead has its own time, and the clock does not limit it.
 */
export class Horizon {
  /** Watermarks up to this one need no call of `admits`. */
  limitMs: number = -Infinity;
  readonly #id: string;
  readonly #maxAheadMs: number;
  readonly #time: ProcessingTime;
  #hasRejected = false;
  #hasWarned = false;

  constructor(id: string, maxAheadMs: number, time: ProcessingTime) {
    this.#id = id;
    this.#maxAheadMs = maxAheadMs;
    this.#time = time;
  }

  /** @param reachedMs The split's watermark. Time that runs fast, without a jump, is believed. */
  admits(ms: number, reachedMs: number): boolean {
    if (this.isNear(ms)) return true;
    const hasOwnTime = this.limitMs === -Infinity && this.#hasRejected;
    if (hasOwnTime || (ms <= reachedMs + this.#maxAheadMs && reachedMs > this.#time.nowMs)) {
      this.limitMs = Infinity;
      return true;
    }
    if (this.limitMs > -Infinity && !this.#hasWarned) {
      this.#hasWarned = true;
      warnFutureTime(this.#id, ms, this.#maxAheadMs);
    }
    this.#hasRejected = true;
    return false;
  }

  /** Whether `ms` is within the limit. A finite one shows that the source follows the clock. */
  isNear(ms: number): boolean {
    if (ms <= this.limitMs) return true;
    const limitMs = this.#time.nowMs + this.#maxAheadMs;
    if (ms <= limitMs) this.limitMs = limitMs;
    return ms <= limitMs;
  }
}
