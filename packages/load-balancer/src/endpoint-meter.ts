import type { Durations as Histogram } from "@quorate/runtime/metrics";
import type { EndpointMetrics } from "./balancer-metrics.ts";
import { Durations } from "./durations.ts";

/** Samples are recorded in batches, so that the histograms enter the CPU cache less often. */
const BATCH_SIZE = 64;

/** The counters and latency histograms of one endpoint. */
export class EndpointMeter {
  readonly #addedAtMs: number;
  readonly #latency = new Durations();
  readonly #queue = new Durations();
  readonly #processing = new Durations();
  readonly #transmission = new Durations();
  /** Buffered samples, as triples of queue, processing and transmission time. */
  readonly #buffer = new Float64Array(3 * BATCH_SIZE);
  #filled = 0;
  picks = 0;
  retries = 0;
  successes = 0;
  failures = 0;
  cancelled = 0;
  ejections = 0;

  constructor(nowMs: number) {
    this.#addedAtMs = nowMs;
  }

  /** Records the latency of a request that succeeded or failed. */
  record(queueMs: number, processingMs: number, transmissionMs: number): void {
    const buffer = this.#buffer;
    const at = this.#filled;
    buffer[at] = queueMs;
    buffer[at + 1] = processingMs;
    buffer[at + 2] = transmissionMs;
    this.#filled = at + 3;
    if (this.#filled === buffer.length) this.#flush();
  }

  #flush(): void {
    for (let at = 0; at < this.#filled; at += 3) {
      const queueMs = this.#buffer[at] as number;
      const processingMs = this.#buffer[at + 1] as number;
      const transmissionMs = this.#buffer[at + 2] as number;
      this.#latency.record(queueMs + processingMs + transmissionMs);
      this.#queue.record(queueMs);
      this.#processing.record(processingMs);
      this.#transmission.record(transmissionMs);
    }
    this.#filled = 0;
  }

  histogram(): Histogram {
    this.#flush();
    return this.#latency.histogram();
  }

  metrics(id: string, inFlight: number, nowMs: number): EndpointMetrics {
    this.#flush();
    const seconds = (nowMs - this.#addedAtMs) / 1_000;
    return {
      id,
      picks: this.picks,
      retries: this.retries,
      inFlight,
      successes: this.successes,
      failures: this.failures,
      cancelled: this.cancelled,
      ejections: this.ejections,
      throughputPerSecond: seconds > 0 ? this.successes / seconds : 0,
      latency: this.#latency.summary(),
      queue: this.#queue.summary(),
      processing: this.#processing.summary(),
      transmission: this.#transmission.summary(),
    };
  }
}
