import { is, type OptionRules } from "@quorate/runtime/options/internal";
import { validate } from "../load-balancer-error.ts";

/** Options for `PhiAccrualDetector`. */
export interface PhiAccrualOptions {
  /** Number of recent heartbeat intervals to retain. At least 2. @default 100 */
  readonly windowSize?: number;
  /** Length of a pause that is tolerated in addition to the mean interval, in ms. @default 0 */
  readonly acceptablePauseMs?: number;
  /**
   * Minimum standard deviation in ms, so that a very regular sender is not suspected after a
   * tiny delay.
   *
   * @default 50
   */
  readonly minDeviationMs?: number;
  /** The interval that is assumed until two heartbeats have arrived, in ms. @default 1000 */
  readonly firstIntervalMs?: number;
}

const RULES: OptionRules<PhiAccrualOptions> = {
  windowSize: is.integer({ min: 2, max: 1e6 }),
  acceptablePauseMs: is.number({ min: 0 }),
  minDeviationMs: is.number({ min: 0 }),
  firstIntervalMs: is.positiveNumber,
};
const TIME = is.number();

/**
 * A failure detector that rates how likely it is that a sender of heartbeats has failed. At phi 1,
 * one in ten such silences still ends with a heartbeat; at phi 8, one in 10⁸. The caller passes the
 * time, in ms of a monotonic clock.
 *
 * Source: N. Hayashibara et al., "The φ accrual failure detector", SRDS 2004. The logistic
 * approximation of the normal distribution is Akka's.
 */
export class PhiAccrualDetector {
  readonly #options: Required<PhiAccrualOptions>;
  readonly #intervals: Float64Array;
  #count = 0;
  #sum = 0;
  #squares = 0;
  #latestMs: number | undefined;

  constructor(options: PhiAccrualOptions = {}) {
    validate.options("PhiAccrualDetector", options, RULES);
    this.#options = {
      windowSize: options.windowSize ?? 100,
      acceptablePauseMs: options.acceptablePauseMs ?? 0,
      minDeviationMs: options.minDeviationMs ?? 50,
      firstIntervalMs: options.firstIntervalMs ?? 1_000,
    };
    this.#intervals = new Float64Array(this.#options.windowSize);
    const { firstIntervalMs } = this.#options;
    this.#addInterval(firstIntervalMs * 0.75);
    this.#addInterval(firstIntervalMs * 1.25);
  }

  /** Records a heartbeat. */
  heartbeat(nowMs: number): void {
    validate.argument("nowMs", nowMs, TIME);
    if (this.#latestMs !== undefined) this.#addInterval(nowMs - this.#latestMs);
    this.#latestMs = nowMs;
  }

  /** The level of suspicion. It is 0 before the first heartbeat, and grows with the silence. */
  phi(nowMs: number): number {
    validate.argument("nowMs", nowMs, TIME);
    if (this.#latestMs === undefined) return 0;
    const { acceptablePauseMs, minDeviationMs, windowSize } = this.#options;
    const count = Math.min(this.#count, windowSize);
    const mean = this.#sum / count;
    const variance = Math.max(0, this.#squares / count - mean * mean);
    const deviation = Math.max(minDeviationMs, Math.sqrt(variance));
    const y = (nowMs - this.#latestMs - mean - acceptablePauseMs) / deviation;
    const e = Math.exp(-y * (1.5976 + 0.070566 * y * y));
    // The two forms are equal, but each loses precision on one side of 0.
    return y > 0 ? -Math.log10(e / (1 + e)) : -Math.log10(1 - 1 / (1 + e));
  }

  #addInterval(intervalMs: number): void {
    const at = this.#count++ % this.#options.windowSize;
    const old = this.#intervals[at] as number;
    this.#intervals[at] = intervalMs;
    this.#sum += intervalMs - old;
    this.#squares += intervalMs * intervalMs - old * old;
  }
}
