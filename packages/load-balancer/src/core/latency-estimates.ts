import type { Fleet } from "./fleet.ts";

/** Options for `LatencyEstimates`. */
export interface LatencyEstimateOptions {
  /** Whether a sample above the estimate replaces it immediately. */
  readonly peak: boolean;
}

/** The time in which a sample's weight decays to 1/e. */
const DECAY_MS = 10_000;
/** A quick rejection counts as this multiple of the mean, so that any success is preferred. */
const MIN_BOUND_FACTOR = 2;
/**
 * A lower bound raises an estimate to at most this multiple of the mean. After an outage of all
 * endpoints, the first to respond would otherwise get the requests of all.
 */
const MAX_BOUND_FACTOR = 4;
/** A success is an outlier above this multiple of both its endpoint's average and the mean. */
const OUTLIER_FACTOR = 16;
/** The same for the first sample of a server that joins others, and may still be warming up. */
const FIRST_OUTLIER_FACTOR = 1.5;
/** Until this many successes, the mean depends too much on the first to identify outliers. */
const MIN_SUCCESSES = 100;
/** If one endpoint has this many of all outliers in a row, it is the cause, and not the requests. */
const OWN_OUTLIERS = 12;

/**
 * Exponentially weighted moving averages of latency. They decay with time instead of per sample, so
 * infrequent samples have more weight.
 *
 * A request that did not succeed shows only that a success would have taken at least as long. It
 * can raise the estimate until the next success, and never lowers it.
 *
 * A far slower success than usual may be a long poll or a warm-up. It is a sample only if a request
 * that was sent after such a response is as slow, with no usual one in between, or if the other
 * endpoints have no such responses.
 *
 * Source: Finagle's PeakEwma: cost·w + rtt·(1−w), w = e^(−Δt/τ).
 */
export class LatencyEstimates {
  readonly #fleet: Fleet;
  readonly #isPeak: boolean;
  /** By slot. 0 means that there is no sample yet. */
  #estimateMs: Float64Array = new Float64Array();
  /** By slot: the estimate without lower bounds. */
  #averageMs: Float64Array = new Float64Array();
  #measuredAtMs: Float64Array = new Float64Array();
  /** By slot: when the first outlier since the last usual sample arrived, or `Infinity`. */
  #outlierAtMs: Float64Array = new Float64Array();
  /** By slot: whether the endpoint was added after others had responded. */
  readonly #joinedLate: boolean[] = [];
  /** Moving average of all successes, in which each new sample weighs 1%. Initially 0. */
  #meanMs = 0;
  #successes = 0;
  /** The endpoint that had the last outlier, and how many it has had in a row. */
  readonly #streak = { slot: -1, outliers: 0 };

  constructor(fleet: Fleet, options: LatencyEstimateOptions) {
    this.#fleet = fleet;
    this.#isPeak = options.peak;
  }

  get meanMs(): number {
    return this.#meanMs;
  }

  joined(slot: number, nowMs: number): void {
    if (slot >= this.#estimateMs.length) this.#grow();
    this.#estimateMs[slot] = 0;
    this.#averageMs[slot] = 0;
    this.#measuredAtMs[slot] = nowMs;
    this.#outlierAtMs[slot] = Infinity;
    this.#joinedLate[slot] = this.#meanMs > 0;
  }

  finished(slot: number, nowMs: number, latencyMs: number, failed: boolean): void {
    if (latencyMs < 0 || (!failed && this.#isLoneOutlier(slot, nowMs, latencyMs))) return;
    const meanMs = this.#meanMs;
    const beforeMs = (failed ? this.#estimateMs : this.#averageMs)[slot] as number;
    let sampleMs = latencyMs;
    if (failed) {
      const boundMs = Math.max(latencyMs, MIN_BOUND_FACTOR * meanMs);
      sampleMs = Math.max(beforeMs, Math.min(boundMs, MAX_BOUND_FACTOR * meanMs));
    }
    const isReplaced = beforeMs === 0 || (this.#isPeak && sampleMs > beforeMs);
    const retained = isReplaced
      ? 0
      : decay((nowMs - (this.#measuredAtMs[slot] as number)) / DECAY_MS);
    const afterMs = beforeMs * retained + sampleMs * (1 - retained);
    this.#estimateMs[slot] = afterMs;
    if (!failed) {
      this.#averageMs[slot] = afterMs;
      this.#meanMs += meanMs === 0 ? latencyMs : (latencyMs - meanMs) * 0.01;
    }
    this.#measuredAtMs[slot] = nowMs;
  }

  /** The estimates by slot, with 0 for unknown. The array is replaced when it grows. */
  get estimatesMs(): Float64Array {
    return this.#estimateMs;
  }

  /** Returns 0 if there is no sample yet. */
  estimateMs(slot: number): number {
    return this.#estimateMs[slot] as number;
  }

  /** The estimate, decayed by the time since the last sample. */
  decayedMs(slot: number, nowMs: number): number {
    const idleMs = nowMs - (this.#measuredAtMs[slot] as number);
    return (this.#estimateMs[slot] as number) * decay(idleMs / DECAY_MS);
  }

  /** By slot: the time of the last sample, or at which the endpoint was added. */
  get measuredAtMs(): Float64Array {
    return this.#measuredAtMs;
  }

  /** Records a success. Returns whether it is an outlier that no earlier one confirms. */
  #isLoneOutlier(slot: number, nowMs: number, latencyMs: number): boolean {
    const averageMs = this.#averageMs[slot] as number;
    const isWarmingUp = averageMs === 0 && this.#joinedLate[slot] === true;
    const limitMs =
      (isWarmingUp ? FIRST_OUTLIER_FACTOR : OUTLIER_FACTOR) * Math.max(averageMs, this.#meanMs);
    if (++this.#successes < MIN_SUCCESSES || latencyMs <= limitMs) {
      this.#outlierAtMs[slot] = Infinity;
      return false;
    }
    const streak = this.#streak;
    streak.outliers = streak.slot === slot ? streak.outliers + 1 : 1;
    streak.slot = slot;
    if (streak.outliers >= OWN_OUTLIERS && !isWarmingUp) return false;
    const firstAtMs = Math.min(this.#outlierAtMs[slot] as number, nowMs);
    this.#outlierAtMs[slot] = firstAtMs;
    // An endpoint without an estimate would get the next request of every client at once.
    if (this.#estimateMs[slot] === 0) this.#estimateMs[slot] = limitMs;
    // A request that was sent before the first outlier arrived does not confirm it.
    return nowMs - latencyMs < firstAtMs;
  }

  #grow(): void {
    const grown = (values: Float64Array): Float64Array => {
      const larger = new Float64Array(this.#fleet.weight.length);
      larger.set(values);
      return larger;
    };
    this.#estimateMs = grown(this.#estimateMs);
    this.#averageMs = grown(this.#averageMs);
    this.#measuredAtMs = grown(this.#measuredAtMs);
    this.#outlierAtMs = grown(this.#outlierAtMs);
  }
}

/** Computes e^−x for x ≥ 0. Below 0.01, the common case, four Taylor terms are within 5e-10. */
function decay(x: number): number {
  return x < 0.01 ? 1 - x * (1 - x * (0.5 - x / 6)) : Math.exp(-x);
}
