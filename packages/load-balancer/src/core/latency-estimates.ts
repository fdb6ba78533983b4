import type { Fleet } from "./fleet.ts";

/** Options for `LatencyEstimates`. */
export interface LatencyEstimateOptions {
  /** The time in which a sample's weight decays to 1/e, in ms. Greater than 0. */
  readonly decayMs: number;
  /** Whether a sample above the estimate replaces it immediately. */
  readonly peak: boolean;
  /**
   * A failure counts as this multiple of its latency or the mean latency, whichever is greater.
   * This stops endpoints from attracting requests by failing fast (linkerd2-proxy#4537).
   */
  readonly failurePenalty: number;
}

/**
 * Exponentially weighted moving averages of latency. They decay with time instead of per sample, so
 * infrequent samples have more weight.
 *
 * Source: Finagle's PeakEwma: cost·w + rtt·(1−w), w = e^(−Δt/τ).
 */
export class LatencyEstimates {
  readonly #fleet: Fleet;
  readonly #options: LatencyEstimateOptions;
  /** By slot. 0 means that there is no sample yet. */
  #estimateMs: Float64Array = new Float64Array();
  #measuredAtMs: Float64Array = new Float64Array();
  /** Moving average of all successes, in which each new sample weighs 1%. Initially 0. */
  #meanMs = 0;

  constructor(fleet: Fleet, options: LatencyEstimateOptions) {
    this.#fleet = fleet;
    this.#options = options;
  }

  get meanMs(): number {
    return this.#meanMs;
  }

  joined(slot: number, nowMs: number): void {
    if (slot >= this.#estimateMs.length) this.#grow();
    this.#estimateMs[slot] = 0;
    this.#measuredAtMs[slot] = nowMs;
  }

  finished(slot: number, nowMs: number, latencyMs: number, failed: boolean): void {
    if (latencyMs < 0) return;
    const { failurePenalty, peak, decayMs } = this.#options;
    let sampleMs = latencyMs;
    if (failed) sampleMs = failurePenalty * Math.max(latencyMs, this.#meanMs);
    else this.#meanMs += this.#meanMs === 0 ? latencyMs : (latencyMs - this.#meanMs) * 0.01;
    const estimateMs = this.#estimateMs[slot] as number;
    if (estimateMs === 0 || (peak && sampleMs > estimateMs)) {
      this.#estimateMs[slot] = sampleMs;
    } else {
      const retained = decay((nowMs - (this.#measuredAtMs[slot] as number)) / decayMs);
      this.#estimateMs[slot] = estimateMs * retained + sampleMs * (1 - retained);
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
    return (this.#estimateMs[slot] as number) * decay(idleMs / this.#options.decayMs);
  }

  /** By slot: the time of the last sample, or at which the endpoint was added. */
  get measuredAtMs(): Float64Array {
    return this.#measuredAtMs;
  }

  #grow(): void {
    const capacity = this.#fleet.weight.length;
    const estimateMs = new Float64Array(capacity);
    const measuredAtMs = new Float64Array(capacity);
    estimateMs.set(this.#estimateMs);
    measuredAtMs.set(this.#measuredAtMs);
    this.#estimateMs = estimateMs;
    this.#measuredAtMs = measuredAtMs;
  }
}

/** Computes e^−x for x ≥ 0. Below 0.01, the common case, four Taylor terms are within 5e-10. */
function decay(x: number): number {
  return x < 0.01 ? 1 - x * (1 - x * (0.5 - x / 6)) : Math.exp(-x);
}
