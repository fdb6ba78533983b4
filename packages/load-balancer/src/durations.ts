import { DurationHistogram } from "@quorate/runtime/metrics/internal";
import type { Durations as Histogram } from "@quorate/runtime/metrics";
import type { DurationSummary } from "./balancer-metrics.ts";

const UNIT_MS = 0.001;
/** One hour in microseconds. Longer durations are counted as this value. */
const MAX_UNITS = 3_600_000 / UNIT_MS;
/** Each power of two has 2^7 buckets, so a bucket's width is below 1% of its values. */
const BUCKET_BITS = 7;
const PAGE_SIZE: number = 2 ** BUCKET_BITS;
const PAGES: number = (bucketOf(MAX_UNITS) >>> BUCKET_BITS) + 1;
/** The buckets that all rendered histograms have. */
const STANDARD_BUCKETS = new DurationHistogram().snapshot().buckets;

/**
 * A histogram of durations with microsecond resolution and the bucket layout of HdrHistogram. The
 * error is below 1% at any magnitude. Recording takes a few nanoseconds. Each power of two takes
 * 1 KiB once it has a sample, up to 26 KiB in all.
 */
export class Durations {
  readonly #pages = Array.from<Float64Array | undefined>({ length: PAGES });
  #count = 0;
  #sumMs = 0;
  #maxMs = 0;

  record(ms: number): void {
    const bucket = bucketOf(Math.min(MAX_UNITS, Math.round(ms / UNIT_MS)));
    const page = (this.#pages[bucket >>> BUCKET_BITS] ??= new Float64Array(PAGE_SIZE));
    page[bucket % PAGE_SIZE] = (page[bucket % PAGE_SIZE] as number) + 1;
    this.#count++;
    this.#sumMs += ms;
    if (ms > this.#maxMs) this.#maxMs = ms;
  }

  get count(): number {
    return this.#count;
  }

  percentileMs(percentile: number): number {
    if (this.#count === 0) return 0;
    let left = Math.max(1, Math.round((percentile / 100) * this.#count));
    let bucket = -1;
    while (left > 0) left -= this.#countOf(++bucket);
    return middleOf(bucket) * UNIT_MS;
  }

  summary(): DurationSummary {
    const count = this.#count;
    return {
      count,
      meanMs: count === 0 ? 0 : this.#sumMs / count,
      p50Ms: this.percentileMs(50),
      p99Ms: this.percentileMs(99),
      p999Ms: this.percentileMs(99.9),
      maxMs: this.#maxMs,
    };
  }

  /** Sums the fine buckets into the standard ones, so that these add no cost to recording. */
  histogram(): Histogram {
    let count = 0;
    let next = 0;
    const buckets = STANDARD_BUCKETS.map(({ upToMs }) => {
      const last = bucketOf(Math.round(upToMs / UNIT_MS));
      while (next <= last) count += this.#countOf(next++);
      return { upToMs, count };
    });
    return { count: this.#count, sumMs: this.#sumMs, buckets };
  }

  clear(): void {
    for (const page of this.#pages) page?.fill(0);
    this.#count = 0;
    this.#sumMs = 0;
    this.#maxMs = 0;
  }

  #countOf(bucket: number): number {
    return this.#pages[bucket >>> BUCKET_BITS]?.[bucket % PAGE_SIZE] ?? 0;
  }
}

/** Small values have one bucket each. For larger ones, the highest bits select the bucket. */
function bucketOf(units: number): number {
  const dropped = Math.max(0, 31 - BUCKET_BITS - Math.clz32(units));
  return (dropped << BUCKET_BITS) + (units >>> dropped);
}

function middleOf(bucket: number): number {
  const dropped = Math.max(0, (bucket >>> BUCKET_BITS) - 1);
  const lowerBound = (bucket - (dropped << BUCKET_BITS)) * 2 ** dropped;
  return lowerBound + (2 ** dropped - 1) / 2;
}
