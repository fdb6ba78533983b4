import { build, type Histogram } from "hdr-histogram-js";

const MICROSECONDS_PER_MS = 1_000;
/** Longer latencies are clamped to this value. */
const MAX_LATENCY_US = 60_000_000;

/**
 * A latency histogram with three significant digits and bounded memory. Percentiles are in ms, and
 * are 0 while it is empty.
 */
export class LatencyRecorder {
  readonly #histogram: Histogram = build({
    lowestDiscernibleValue: 1,
    highestTrackableValue: MAX_LATENCY_US,
    numberOfSignificantValueDigits: 3,
  });

  get count(): number {
    return this.#histogram.totalCount;
  }

  get p50Ms(): number {
    return this.#percentile(50);
  }

  get p99Ms(): number {
    return this.#percentile(99);
  }

  get maxMs(): number {
    return this.#percentile(100);
  }

  record(ms: number): void {
    const microseconds = Math.round(ms * MICROSECONDS_PER_MS);
    this.#histogram.recordValue(Math.min(MAX_LATENCY_US, Math.max(1, microseconds)));
  }

  reset(): void {
    this.#histogram.reset();
  }

  #percentile(percent: number): number {
    if (this.count === 0) return 0;
    return this.#histogram.getValueAtPercentile(percent) / MICROSECONDS_PER_MS;
  }
}
