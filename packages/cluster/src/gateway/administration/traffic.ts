import type { Clock, Timer } from "@quorate/runtime";
import { LatencyRecorder } from "../latency-recorder.ts";
import type { LatencySums } from "../services.ts";

/** What a gateway answered over a stretch of time. */
export interface TrafficSample {
  readonly perSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  /** Answers of status 500 and above since the start. */
  readonly failures: number;
  /** Answers since the start. */
  readonly answered: number;
}

/** A second of a gateway's work. Latencies are absent when nothing was answered. */
export interface TrafficPoint {
  /** Its end, in seconds since 1970. */
  readonly at: number;
  readonly answered: number;
  /** With status 500 and above. */
  readonly failed: number;
  readonly latency?: {
    readonly p50Ms: number;
    readonly p99Ms: number;
    readonly maxMs: number;
  };
  /** Means of what the services were asked, which add up to their latency. */
  readonly parts?: Omit<LatencySums, "count">;
}

const EVERY_MS = 1_000;
/** Five minutes. */
const MAX_POINTS = 300;
const NO_SERVICES: LatencySums = { count: 0, queueMs: 0, processingMs: 0, transmissionMs: 0 };

/** Counts a gateway's answers: since the start, since somebody asked, and second by second for five minutes. */
export class Traffic {
  readonly #sums: () => LatencySums;
  readonly #clock: Clock;
  readonly #sinceAsked = new LatencyRecorder();
  #askedMs: number;
  #answered = 0;
  #failed = 0;
  readonly #second = new LatencyRecorder();
  #failedBefore = 0;
  #sumsBefore: LatencySums;
  #points: readonly TrafficPoint[] = [];
  #timer: Timer | undefined;

  /** @param sums of all requests to services, where there are any */
  constructor(clock: Clock, sums: () => LatencySums = () => NO_SERVICES) {
    this.#sums = sums;
    this.#clock = clock;
    this.#askedMs = clock.now();
    this.#sumsBefore = sums();
  }

  record(ms: number, status: number): void {
    this.#answered++;
    if (status >= 500) this.#failed++;
    this.#sinceAsked.record(ms);
    this.#second.record(ms);
  }

  /** Since the start. */
  get totals(): { readonly answered: number; readonly failed: number } {
    return { answered: this.#answered, failed: this.#failed };
  }

  /** Rate and latencies since the last call; latencies are 0 when nothing was answered. */
  sample(): TrafficSample {
    const nowMs = this.#clock.now();
    const { count, p50Ms, p99Ms } = this.#sinceAsked;
    const perSecond = (count / Math.max(1, nowMs - this.#askedMs)) * 1_000;
    this.#sinceAsked.reset();
    this.#askedMs = nowMs;
    return { perSecond, p50Ms, p99Ms, failures: this.#failed, answered: this.#answered };
  }

  /** The seconds after this one, the oldest first. @param seconds since 1970 */
  after(seconds: number): readonly TrafficPoint[] {
    return this.#points.filter(({ at }) => at > seconds);
  }

  /** Begins to keep the seconds. */
  start(): void {
    this.#timer = this.#clock.setTimer(EVERY_MS, () => {
      this.#points = [...this.#points, this.#point()].slice(-MAX_POINTS);
      this.start();
    });
  }

  stop(): void {
    this.#timer?.cancel();
  }

  #point(): TrafficPoint {
    const { count: answered, p50Ms, p99Ms, maxMs } = this.#second;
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

  /** Absent also when a service was replaced, whose sums begin anew. */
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
