import { warnFutureTime } from "../../warnings.ts";
import type { ProcessingTime } from "../operator-context.ts";

/** Consecutive watermarks beyond the limit. Their lead is their distance from the clock. */
interface FutureRun {
  leadMs: number;
  /** The largest increase of the lead, including the one from 0 to the first watermark. */
  largestStepMs: number;
  /** Number of increases. */
  steps: number;
}

/** Up to this lead, a run may be the upload of a device in the wrong time zone. */
const TIME_ZONE_ERROR_MS = 86_400_000;
/**
 * A run's mean step may be at most this many times the source's usual one. Sorted input puts the
 * records of several wrong clocks in a row, which looks gradual, but with much larger steps.
 */
const MAX_PACE_RATIO = 4;

/**
 * Decides which watermarks of a source are too far in the future to believe. A source whose first
 * two watermarks are both that far ahead has its own time, and the clock does not limit it.
 *
 * Consecutive future watermarks are believed if they keep the source's pace, once no single step
 * explains half of their lead. A wrong clock gains its whole lead in one step. After that, a
 * watermark may at most double the lead.
 */
export class Horizon {
  /** Watermarks up to this one need no call of `admits`. */
  limitMs: number = -Infinity;
  readonly #id: string;
  readonly #maxAheadMs: number;
  readonly #believesRuns: boolean;
  readonly #time: ProcessingTime;
  /** Whether the source has had a finite watermark within the limit. */
  #followsClock = false;
  #run: FutureRun | undefined;
  /** The highest lead since a run was believed, or 0 before that. */
  #believedLeadMs = 0;
  #hasWarned = false;
  /** The first and the highest watermark of any split, and the number of steps between them. */
  #firstMs = -Infinity;
  #highestMs = -Infinity;
  #steps = -1;

  /** @param believesRuns False if the program has chosen the limit. */
  constructor(id: string, maxAheadMs: number, time: ProcessingTime, believesRuns = false) {
    this.#believesRuns = believesRuns;
    this.#id = id;
    this.#maxAheadMs = maxAheadMs;
    this.#time = time;
  }

  /**
   * Returns whether a watermark above `limitMs` may take effect.
   *
   * @param reachedMs The split's watermark. If it is already ahead of the clock, and `ms` follows
   * it within `maxAheadMs`, the source's time runs fast without a jump, and the limit is lifted.
   */
  admits(ms: number, reachedMs: number): boolean {
    const { nowMs } = this.#time;
    if (this.isNear(ms)) return this.#accept(this.#believedLeadMs > 0 ? ms - nowMs : 0);
    const hasOwnTime = !this.#followsClock && this.#run !== undefined;
    if (hasOwnTime || (ms <= reachedMs + this.#maxAheadMs && reachedMs > nowMs)) {
      this.limitMs = Infinity;
      return true;
    }
    const { leadMs, largestStepMs, steps } = this.#extendRun(ms - nowMs);
    const isGradual = leadMs > 2 * largestStepMs;
    const paceMs = this.#steps > 0 ? (this.#highestMs - this.#firstMs) / this.#steps : Infinity;
    const keepsPace = leadMs / steps <= MAX_PACE_RATIO * paceMs;
    if (this.#believesRuns && isGradual && keepsPace && leadMs > TIME_ZONE_ERROR_MS) {
      return this.#accept(leadMs);
    }
    if (this.#followsClock && !this.#hasWarned) {
      this.#hasWarned = true;
      warnFutureTime(this.#id, ms, this.#maxAheadMs);
    }
    // The next watermark within the limit must end the run.
    this.limitMs = -Infinity;
    return false;
  }

  /** Call it with each watermark that a split has reached. */
  reached(ms: number): void {
    if (ms <= this.#highestMs) return;
    if (++this.#steps === 0) this.#firstMs = ms;
    this.#highestMs = ms;
  }

  /** Whether `ms` is within the limit. A finite one shows that the source follows the clock. */
  isNear(ms: number): boolean {
    if (ms <= this.limitMs) return true;
    const isNear = ms <= this.#time.nowMs + Math.max(this.#maxAheadMs, 2 * this.#believedLeadMs);
    this.#followsClock ||= isNear;
    return isNear;
  }

  #accept(believedLeadMs: number): true {
    this.#run = undefined;
    this.#believedLeadMs = Math.max(this.#believedLeadMs, believedLeadMs);
    this.limitMs = this.#time.nowMs + Math.max(this.#maxAheadMs, this.#believedLeadMs);
    return true;
  }

  #extendRun(leadMs: number): FutureRun {
    // A much lower lead shows that the run ended with a wrong timestamp.
    if (!this.#run || 2 * leadMs < this.#run.leadMs) {
      this.#run = { leadMs: 0, largestStepMs: 0, steps: 0 };
    }
    const run = this.#run;
    const stepMs = leadMs - run.leadMs;
    run.leadMs = Math.max(run.leadMs, leadMs);
    run.largestStepMs = Math.max(run.largestStepMs, stepMs);
    if (stepMs > 0) run.steps++;
    return run;
  }
}
