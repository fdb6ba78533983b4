/** Options for the adaptive concurrency limit. */
export interface Gradient2Options {
  /** The limit before the first response. @default 20 */
  readonly initialLimit?: number;
  /** The limit never shrinks below this. @default 20 */
  readonly minLimit?: number;
  /** The limit never grows above this. @default 200 */
  readonly maxLimit?: number;
}

/** Headroom for queueing, which is added to the limit at each update. */
const QUEUE_SIZE = 4;
/** The fraction of each update that is applied. */
const SMOOTHING = 0.2;
/** Number of samples in the long-term latency average. */
const LONG_WINDOW = 600;
/** Latency up to this multiple of the long-term average is tolerated. */
const TOLERANCE = 1.5;
const MIN_GRADIENT = 0.5;

/**
 * An adaptive concurrency limit. It shrinks when latency rises above its long-term average, and
 * otherwise grows as long as at least half of it is in use.
 *
 * Source: Netflix concurrency-limits, Gradient2Limit.
 */
export class Gradient2 {
  readonly #minLimit: number;
  readonly #maxLimit: number;
  #limit: number;
  #longMs = 0;
  #samples = 0;

  constructor({ initialLimit = 20, minLimit = 20, maxLimit = 200 }: Gradient2Options = {}) {
    this.#limit = initialLimit;
    this.#minLimit = minLimit;
    this.#maxLimit = maxLimit;
  }

  /** The current limit, an integer of at least 1. */
  get limit(): number {
    return Math.max(1, Math.floor(this.#limit));
  }

  /** Updates the limit from the latency of one response and the number of requests in flight. */
  sample(latencyMs: number, inFlight: number): void {
    this.#updateAverage(latencyMs);
    // Speeds up the recovery of the average after a long overload.
    if (this.#longMs / latencyMs > 2) this.#longMs *= 0.95;
    if (inFlight < this.#limit / 2) return;
    // A coarse clock can measure 0 ms, and 0 / 0 would make the limit NaN permanently.
    const ratio = latencyMs > 0 ? (TOLERANCE * this.#longMs) / latencyMs : 1;
    const gradient = Math.max(MIN_GRADIENT, Math.min(1, ratio));
    const next = this.#limit * gradient + QUEUE_SIZE;
    const smoothed = this.#limit * (1 - SMOOTHING) + next * SMOOTHING;
    this.#limit = Math.max(this.#minLimit, Math.min(this.#maxLimit, smoothed));
  }

  /** Uses the arithmetic mean for the first ten samples, then an exponential average. */
  #updateAverage(latencyMs: number): void {
    this.#samples++;
    const weight = this.#samples <= 10 ? 1 / this.#samples : 2 / (LONG_WINDOW + 1);
    this.#longMs += (latencyMs - this.#longMs) * weight;
  }
}
