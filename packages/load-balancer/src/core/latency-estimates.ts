import type { Fleet } from "./fleet.ts";

/** Options for `LatencyEstimates`. */
export interface LatencyEstimateOptions {
  /** The time in which a sample's weight decays to 1/e, in ms. Greater than 0. @default 10000 */
  readonly decayMs: number | undefined;
  /** Whether a sample above the estimate replaces it immediately. */
  readonly peak: boolean;
}

const DECAY_MS = 10_000;
/** A quick rejection counts as this multiple of the mean, so that any success is preferred. */
const MIN_BOUND_FACTOR = 2;
/**
 * A lower bound raises an estimate to at most this multiple of the mean. After an outage of all
 * endpoints, the first to respond would otherwise get the requests of all.
 */
const MAX_BOUND_FACTOR = 4;

/**
 * Exponentially weighted moving averages of latency. They decay with time instead of per sample, so
 * infrequent samples have more weight.
 *
 * A request that did not succeed shows only that a success would have taken at least as long. It
 * can raise the estimate until the next success, and never lowers it.
 *
 * Source: Finagle's PeakEwma: cost·w + rtt·(1−w), w = e^(−Δt/τ).
 */
export class LatencyEstimates {
  readonly #fleet: Fleet;
  readonly #decayMs: number;
  readonly #isPeak: boolean;
  /** By slot. 0 means that there is no sample yet. */
  #estimateMs: Float64Array = new Float64Array();
  /** By slot: the estimate without lower bounds. */
  #averageMs: Float64Array = new Float64Array();
  #measuredAtMs: Float64Array = new Float64Array();
  /** Moving average of all successes, in which each new sample weighs 1%. Initially 0. */
  #meanMs = 0;

  constructor(fleet: Fleet, options: LatencyEstimateOptions) {
    this.#fleet = fleet;
    this.#decayMs = options.decayMs ?? DECAY_MS;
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
  }

  finished(slot: number, nowMs: number, latencyMs: number, failed: boolean): void {
    if (latencyMs < 0) return;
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
      : decay((nowMs - (this.#measuredAtMs[slot] as number)) / this.#decayMs);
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
    return (this.#estimateMs[slot] as number) * decay(idleMs / this.#decayMs);
  }

  /** By slot: the time of the last sample, or at which the endpoint was added. */
  get measuredAtMs(): Float64Array {
    return this.#measuredAtMs;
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
  }
}

/** Computes e^−x for x ≥ 0. Below 0.01, the common case, four Taylor terms are within 5e-10. */
function decay(x: number): number {
  return x < 0.01 ? 1 - x * (1 - x * (0.5 - x / 6)) : Math.exp(-x);
}
