import type { Clock, Timer } from "@quorate/runtime";
import { createHistogram, type RecordableHistogram } from "node:perf_hooks";
import type { LatencySums } from "../service-balancer.ts";

/** A gateway's request rate and latencies over an interval. */
export interface TrafficSample {
  readonly perSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  /** Responses with status 500 or above since the start, except intended ones. */
  readonly failures: number;
  /** Responses since the start. */
  readonly answered: number;
}

/** One second of traffic. `latency` is absent if there were no responses. */
export interface TrafficPoint {
  /** End of the second, as Unix time in seconds. */
  readonly at: number;
  readonly answered: number;
  /** Responses with status 500 or above, except intended ones. */
  readonly failed: number;
  readonly latency?: {
    readonly p50Ms: number;
    readonly p99Ms: number;
    readonly maxMs: number;
  };
  /** Mean time per phase of the requests to services. The phases add up to their mean latency. */
  readonly parts?: Omit<LatencySums, "count">;
}

const INTERVAL_MS = 1_000;
/** Five minutes. */
const MAX_POINTS = 300;
/** Histograms count in µs, with three significant digits. Longer latencies are clamped to a minute. */
const LATENCY_RANGE_US = { lowest: 1, highest: 60_000_000 };
const NO_SERVICES: LatencySums = { count: 0, queueMs: 0, processingMs: 0, transmissionMs: 0 };

/**
 * Counts a gateway's responses: in total, since the last sample, and per second for five minutes.
 */
export class Traffic {
  readonly #sums: () => LatencySums;
  readonly #clock: Clock;
  readonly #sinceSample = createHistogram(LATENCY_RANGE_US);
  #sampledMs: number;
  #answered = 0;
  #failed = 0;
  readonly #second = createHistogram(LATENCY_RANGE_US);
  #failedBefore = 0;
  #sumsBefore: LatencySums;
  #points: readonly TrafficPoint[] = [];
  #timer: Timer | undefined;
  readonly #intended = new WeakSet<object>();

  /** @param sums Returns the latency totals of the gateway's services, if it has any. */
  constructor(clock: Clock, sums: () => LatencySums = () => NO_SERVICES) {
    this.#sums = sums;
    this.#clock = clock;
    this.#sampledMs = clock.now();
    this.#sumsBefore = sums();
  }

  /** Marks a reply as no failure whatever its status, as when an operator has disabled its route. */
  markIntended(reply: object): void {
    this.#intended.add(reply);
  }

  /** @internal */
  isIntended(reply: object): boolean {
    return this.#intended.has(reply);
  }

  record(ms: number, isFailure: boolean): void {
    this.#answered++;
    if (isFailure) this.#failed++;
    const { lowest, highest } = LATENCY_RANGE_US;
    const microseconds = Math.min(highest, Math.max(lowest, Math.round(ms * 1_000)));
    this.#sinceSample.record(microseconds);
    this.#second.record(microseconds);
  }

  /** Response counts since the start. */
  get totals(): { readonly answered: number; readonly failed: number } {
    return { answered: this.#answered, failed: this.#failed };
  }

  /** Returns the rate and latencies since the last call. Latencies are 0 without responses. */
  sample(): TrafficSample {
    const nowMs = this.#clock.now();
    const { count, p50Ms, p99Ms } = summarize(this.#sinceSample);
    const perSecond = (count / Math.max(1, nowMs - this.#sampledMs)) * 1_000;
    this.#sinceSample.reset();
    this.#sampledMs = nowMs;
    return { perSecond, p50Ms, p99Ms, failures: this.#failed, answered: this.#answered };
  }

  /** Returns the points after the Unix time `seconds`, oldest first. */
  after(seconds: number): readonly TrafficPoint[] {
    return this.#points.filter(({ at }) => at > seconds);
  }

  /** Starts recording one point per second. */
  start(): void {
    this.#timer = this.#clock.setTimer(INTERVAL_MS, () => {
      this.#points = [...this.#points, this.#point()].slice(-MAX_POINTS);
      this.start();
    });
  }

  stop(): void {
    this.#timer?.cancel();
  }

  #point(): TrafficPoint {
    const { count: answered, p50Ms, p99Ms, maxMs } = summarize(this.#second);
    const parts = this.#parts();
    const point = {
      at: this.#clock.wallTime() / 1_000,
      answered,
      failed: this.#failed - this.#failedBefore,
      ...(answered > 0 && { latency: { p50Ms, p99Ms, maxMs } }),
      ...(parts && { parts }),
    };
    this.#second.reset();
    this.#failedBefore = this.#failed;
    return point;
  }

  /** Returns `undefined` without requests, or if a replaced service has reset the totals. */
  #parts(): TrafficPoint["parts"] {
    const before = this.#sumsBefore;
    const now = (this.#sumsBefore = this.#sums());
    const count = now.count - before.count;
    if (count <= 0) return undefined;
    const mean = (field: keyof LatencySums): number =>
      Math.max(0, now[field] - before[field]) / count;
    return {
      queueMs: mean("queueMs"),
      processingMs: mean("processingMs"),
      transmissionMs: mean("transmissionMs"),
    };
  }
}

function summarize(
  histogram: RecordableHistogram,
): Record<"count" | "p50Ms" | "p99Ms" | "maxMs", number> {
  const { count } = histogram;
  const percentileMs = (percent: number): number =>
    count === 0 ? 0 : histogram.percentile(percent) / 1_000;
  return { count, p50Ms: percentileMs(50), p99Ms: percentileMs(99), maxMs: percentileMs(100) };
}
