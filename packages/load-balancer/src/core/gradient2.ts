/** Options for the adaptive concurrency limit. */
export interface Gradient2Options {
  /** @default 20 */
  readonly initialLimit?: number;
  /** @default 20 */
  readonly minLimit?: number;
  /** @default 200 */
  readonly maxLimit?: number;
  /** Headroom for queueing, which is added to the limit at each update. @default 4 */
  readonly queueSize?: number;
  /** The fraction of each update that is applied, from 0 to 1. @default 0.2 */
  readonly smoothing?: number;
  /** Number of samples in the long-term latency average. @default 600 */
  readonly longWindow?: number;
  /** Latency up to this multiple of the long-term average is tolerated. At least 1. @default 1.5 */
  readonly tolerance?: number;
}

const MIN_GRADIENT = 0.5;

/**
 * An adaptive concurrency limit. It shrinks when latency rises above its long-term average, and
 * otherwise grows as long as at least half of it is in use.
 *
 * Source: Netflix concurrency-limits, Gradient2Limit.
 */
export class Gradient2 {
  readonly #options: Required<Gradient2Options>;
  #limit: number;
  #longMs = 0;
  #samples = 0;

  constructor(options: Gradient2Options = {}) {
    this.#options = {
      initialLimit: options.initialLimit ?? 20,
      minLimit: options.minLimit ?? 20,
      maxLimit: options.maxLimit ?? 200,
      queueSize: options.queueSize ?? 4,
      smoothing: options.smoothing ?? 0.2,
      longWindow: options.longWindow ?? 600,
      tolerance: options.tolerance ?? 1.5,
    };
    this.#limit = this.#options.initialLimit;
  }

  /** The current limit, an integer of at least 1. */
  get limit(): number {
    return Math.max(1, Math.floor(this.#limit));
  }

  /** Updates the limit from the latency of one response and the number of requests in flight. */
  sample(latencyMs: number, inFlight: number): void {
    const { minLimit, maxLimit, queueSize, smoothing, tolerance } = this.#options;
    this.#updateAverage(latencyMs);
    // Speeds up the recovery of the average after a long overload.
    if (this.#longMs / latencyMs > 2) this.#longMs *= 0.95;
    if (inFlight < this.#limit / 2) return;
    // A coarse clock can measure 0 ms, and 0 / 0 would make the limit NaN permanently.
    const ratio = latencyMs > 0 ? (tolerance * this.#longMs) / latencyMs : 1;
    const gradient = Math.max(MIN_GRADIENT, Math.min(1, ratio));
    const next = this.#limit * gradient + queueSize;
    const smoothed = this.#limit * (1 - smoothing) + next * smoothing;
    this.#limit = Math.max(minLimit, Math.min(maxLimit, smoothed));
  }

  /** Uses the arithmetic mean for the first ten samples, then an exponential average. */
  #updateAverage(latencyMs: number): void {
    this.#samples++;
    const weight = this.#samples <= 10 ? 1 / this.#samples : 2 / (this.#options.longWindow + 1);
    this.#longMs += (latencyMs - this.#longMs) * weight;
  }
}
