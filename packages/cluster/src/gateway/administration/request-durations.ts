import { Exposition, type Labels } from "@quorate/runtime/metrics/internal";

const NAME = "quorate_http_request_duration_seconds";
const HELP = "Time from receiving a request to finishing its response";
/** Recorded series and their queries depend on these bounds, so `DurationHistogram` does not fit. */
const BOUNDS_MS = [1, 2, 5, 10, 20, 50, 100, 200, 500, 1_000, 2_000, 5_000];

interface Series {
  readonly labels: Labels;
  readonly buckets: readonly { readonly upToMs: number; count: number }[];
  count: number;
  sumMs: number;
}

/** A histogram of a gateway's response times, by method, route and status. */
export class RequestDurations {
  readonly #series = new Map<string, Series>();

  record(method: string, route: string, status: number, durationMs: number): void {
    const key = `${method} ${status} ${route}`;
    let series = this.#series.get(key);
    if (!series) {
      const labels = { method, route, status: String(status) };
      const buckets = BOUNDS_MS.map((upToMs) => ({ upToMs, count: 0 }));
      this.#series.set(key, (series = { labels, buckets, count: 0, sumMs: 0 }));
    }
    for (const bucket of series.buckets) if (durationMs <= bucket.upToMs) bucket.count++;
    series.count++;
    series.sumMs += durationMs;
  }

  /** Returns the histogram in the Prometheus text format. */
  text(): string {
    const exposition = new Exposition();
    for (const series of this.#series.values()) {
      exposition.set(NAME, "histogram", HELP, series.labels, series);
    }
    return exposition.text();
  }
}
