import type { Clock } from "@quorate/runtime";
import { describeMetrics, type MetricTable } from "@quorate/runtime/metrics/internal";
import type { StateSize } from "../core/state-size.ts";

/** The result of `ViewsRun.metrics`. */
export interface ViewsMetrics {
  /** Whether the run is following changes, and not starting or rebuilding. */
  readonly isLive: boolean;
  /** Time since the outputs were last known to be current, or since the run started. */
  readonly lagMs: number;
  /** Restarts after a failure or a change of the schema. */
  readonly rebuilds: number;
  /** Rows and changes that were read. */
  readonly changes: number;
  readonly commits: number;
  /** The estimate that `maxStateBytes` limits. */
  readonly stateBytes: number;
}

const TABLE: MetricTable<ViewsMetrics> = {
  isLive: ["gauge", "Whether the run is following changes."],
  lagMs: ["gauge", "Time since the outputs were last known to be current."],
  rebuilds: ["counter", "Restarts after a failure or a change of the schema."],
  changes: ["counter", "Rows and changes that were read."],
  commits: ["counter", "Transactions that wrote the outputs or the status."],
  stateBytes: ["gauge", "Estimated memory of the views."],
};

/** How far the attempts of a run have come, and the callers that wait for them. */
export class ViewsProgress {
  rebuilds = 0;
  changes = 0;
  commits = 0;
  size: StateSize | undefined;
  /** The time of the current attempt's first commit. */
  liveSinceMs: number | undefined;
  /** The number of calls of `request`. */
  requests = 0;
  readonly #clock: Clock;
  readonly #waiting = new Map<number, { resolve(): void; reject(error: unknown): void }>();
  #currentAtMs: number;
  #failure: unknown;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#currentAtMs = clock.now();
  }

  get isAwaited(): boolean {
    return this.#waiting.size > 0;
  }

  /** Implements `caughtUp`. Calls are numbered from 1, and resolve when `reached` covers them. */
  request(): Promise<void> {
    if (this.#failure) return Promise.reject(this.#failure);
    return new Promise((resolve, reject) =>
      this.#waiting.set(++this.requests, { resolve, reject }),
    );
  }

  /**
   * Records that the outputs include every commit before `atMs`, on the local clock, and before the
   * first `requests` calls of `request`. Resolves those calls.
   */
  reached(atMs: number, requests: number): void {
    this.liveSinceMs ??= this.#clock.now();
    this.#currentAtMs = atMs;
    for (const [number, waiter] of this.#waiting) {
      if (number > requests) break;
      this.#waiting.delete(number);
      waiter.resolve();
    }
  }

  close(failure: unknown): void {
    this.#failure = failure;
    for (const waiter of this.#waiting.values()) waiter.reject(failure);
    this.#waiting.clear();
  }

  metrics(): ViewsMetrics {
    const { rebuilds, changes, commits } = this;
    const isLive = this.liveSinceMs !== undefined;
    const lagMs = Math.max(0, this.#clock.now() - this.#currentAtMs);
    const metrics = {
      isLive,
      lagMs,
      rebuilds,
      changes,
      commits,
      stateBytes: this.size?.bytes ?? 0,
    };
    return describeMetrics(metrics, (writer) =>
      writer.table("quorate_stream_views", TABLE, metrics),
    );
  }
}
