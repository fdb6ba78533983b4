/** Upper bounds of the buckets, from a write to a fast disk up to a long job. */
const BOUNDS_MS: readonly number[] = [
  0.5, 1, 2.5, 5, 10, 25, 50, 100, 250, 500, 1_000, 2_500, 5_000, 10_000, 30_000, 60_000, 300_000,
  1_800_000,
];

/** The distribution of a duration, since its owner was created. */
export interface Durations {
  readonly count: number;
  readonly sumMs: number;
  /** In ascending order. Each `count` includes those of the earlier buckets. */
  readonly buckets: readonly { readonly upToMs: number; readonly count: number }[];
}

/** Counts durations in fixed buckets. */
export class DurationHistogram {
  /** The last one counts the durations above all bounds. */
  readonly #counts = new Float64Array(BOUNDS_MS.length + 1);
  #sumMs = 0;

  record(durationMs: number): void {
    let at = 0;
    while (at < BOUNDS_MS.length && durationMs > BOUNDS_MS[at]!) at++;
    this.#counts[at]!++;
    this.#sumMs += Math.max(0, durationMs);
  }

  snapshot(): Durations {
    let count = 0;
    const buckets = BOUNDS_MS.map((upToMs, at) => ({
      upToMs,
      count: (count += this.#counts[at]!),
    }));
    return { count: count + this.#counts.at(-1)!, sumMs: this.#sumMs, buckets };
  }
}
