const SAMPLES_PER_LEVEL = 32;
const MAX_IN_FLIGHT = 64;

/**
 * The latency that a server reports to probes: the median over recent requests that arrived at a
 * similar number of requests in flight (Prequal, section 4).
 */
export class ServerLatencies {
  readonly #byInFlight: number[][] = [];
  readonly #nextAt: number[] = [];

  add(inFlight: number, latencyMs: number): void {
    const at = Math.min(inFlight, MAX_IN_FLIGHT);
    const samples = (this.#byInFlight[at] ??= []);
    const next = this.#nextAt[at] ?? 0;
    samples[next] = latencyMs;
    this.#nextAt[at] = (next + 1) % SAMPLES_PER_LEVEL;
  }

  /** Returns 0 before the first request. */
  medianNear(inFlight: number): number {
    const at = Math.min(inFlight, MAX_IN_FLIGHT);
    for (let distance = 0; distance <= MAX_IN_FLIGHT; distance++) {
      const samples = this.#byInFlight[at - distance] ?? this.#byInFlight[at + distance];
      if (samples !== undefined) return median(samples);
    }
    return 0;
  }
}

function median(values: readonly number[]): number {
  const sorted = values.toSorted((a, b) => a - b);
  return sorted[sorted.length >> 1] as number;
}
