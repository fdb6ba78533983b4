import type { AttemptControl } from "./attempt-control.ts";
import type { BalancerMetrics } from "./balancer-metrics.ts";
import type { EndpointStatus } from "./endpoint.ts";
import type { EndpointInput } from "./endpoint-input.ts";
import type { AvoidanceEvent, HealthEvent } from "./health-event.ts";
import type { Outcome } from "./outcome.ts";
import type { Pick, PickContext } from "./pick.ts";

/** One attempt of `execute`. */
export interface Attempt {
  /** The attempt number, from 1. Retries, failovers and hedges all increase it. */
  readonly number: number;
  /**
   * Aborted when another attempt wins, at `attemptTimeoutMs`, or when the caller aborts. The last
   * also applies after `execute` has returned, so it ends a stream that the call returned.
   */
  readonly signal: AbortSignal;
  readonly isHedge: boolean;
}

/** Options for `LoadBalancer.acquire`. */
export interface AcquireOptions {
  /** Aborts the wait in the pending queue. */
  readonly signal?: AbortSignal;
  /** Maximum wait in the pending queue, in ms. @default the balancer's `pending.timeoutMs` */
  readonly timeoutMs?: number;
}

/** Options for `LoadBalancer.execute`. */
export interface ExecuteOptions<T> {
  /**
   * Whether the call is safe to run twice. If false, it is never hedged, and is retried only as
   * `singleRequest` describes, or if a classifier reports the reason `connect`.
   *
   * @default false
   */
  readonly idempotent?: boolean;
  /**
   * Whether the call sends just one request, to the picked endpoint, and follows no redirect. A
   * failure to connect then proves that nothing was sent, so the call moves to another endpoint
   * even if it is not idempotent. An error that names another host or port never causes that.
   *
   * @default false
   */
  readonly singleRequest?: boolean;
  /**
   * Maximum time in ms from an attempt's pick until its call settles or reports `firstByte`. The
   * attempt is then aborted and fails with a `TimeoutError`, and is retried if it is idempotent.
   *
   * @default none
   */
  readonly attemptTimeoutMs?: number;
  /**
   * Classifies a returned value, such as a response with status 500. The default is success, with
   * the status if the value is an HTTP response.
   */
  readonly classify?: (result: T) => Outcome;
  /**
   * Classifies a value that `call` threw. Return `undefined` for the default: an error that carries
   * HTTP status 3xx, 4xx, 501 or 505, as those of axios, got and ky do, is a success for the
   * endpoint. So is an error with which PostgreSQL or gRPC rejects the request itself. A
   * `ReferenceError` or an invalid-argument error of Node.js is `cancelled`. Anything else is a
   * failure. Only failures are retried; other errors are rethrown immediately.
   *
   * The status is read from `response.status`, `response.statusCode`, `statusCode` or `status` of
   * the error or its causes. The rejections are PostgreSQL's classes 22, 23 and 42, and gRPC's
   * codes 3, 5, 6, 7, 9, 11 and 16.
   *
   * Class 42 is the one rejection that is retried by default, because a lagging replica may not
   * have a table yet. An idempotent call goes to endpoints that it has not tried, up to
   * `retry.maxAttempts`. This counts as no failure and does not use the retry budget.
   */
  readonly classifyError?: (error: unknown) => Outcome | undefined;
  /** Applies to the pick of every attempt. */
  readonly context?: PickContext;
  /**
   * Aborts all attempts. `execute` then rejects with the signal's reason. If that is a timeout, as
   * from `AbortSignal.timeout`, it counts as a failure of the first attempt's endpoint.
   */
  readonly signal?: AbortSignal;
}

/** Picks an endpoint for each request, and tracks endpoint health from the outcomes. */
export interface LoadBalancer {
  /**
   * Picks an endpoint without waiting. Call `done` on the pick when the request has finished.
   *
   * @throws {LoadBalancerError} `no-endpoints`, `overloaded`, `shed`, `circuit-open`,
   * `stopped`, `invalid-option`
   */
  pick(context?: PickContext): Pick;
  /**
   * Same as `pick`, but waits in a first-in, first-out queue at the concurrency limit. If aborted,
   * it rejects with the signal's reason and holds nothing.
   *
   * @throws {LoadBalancerError} The codes of `pick`, and `deadline`.
   */
  acquire(context?: PickContext, options?: AcquireOptions): Promise<Pick>;
  /**
   * Runs `call` on a picked endpoint, with retries, failovers and hedges, and marks each pick done.
   * Every attempt runs in the caller's async context. Settles like the first attempt that is not a
   * failure, or else like the last attempt. The remaining attempts are aborted.
   *
   * @throws {LoadBalancerError} The codes of `acquire`. Errors from `call` are rethrown unchanged.
   */
  execute<T>(
    call: (pick: Pick, attempt: Attempt) => Promise<T>,
    options?: ExecuteOptions<T>,
  ): Promise<T>;
  /** The retry and hedging decisions of `execute`, for drivers that run their own attempts. */
  readonly attempts: AttemptControl;
  /**
   * Replaces the endpoint list, which has at most 65,536 entries. Endpoints that are missing from it
   * drain. The others keep their health state and statistics.
   *
   * @throws {LoadBalancerError} `invalid-option`, in which case nothing has changed.
   */
  update(endpoints: readonly EndpointInput[]): void;
  /** A copy of the current state of each endpoint, including those that are draining. */
  readonly endpoints: readonly EndpointStatus[];
  /** With `avoidance: true`, the listener also learns when an endpoint is avoided or restored. */
  onChange(
    listener: (event: HealthEvent | AvoidanceEvent) => void,
    options: { readonly avoidance?: boolean },
  ): () => void;
  /**
   * Subscribes to changes of endpoint state, and returns a function that unsubscribes. Listeners
   * are called synchronously and in order. A listener that throws or rejects causes a warning.
   */
  onChange(listener: (event: HealthEvent) => void): () => void;
  /** Returns counters and latency summaries. `renderMetrics` also renders latency histograms. */
  metrics(): BalancerMetrics;
  /**
   * Describes why endpoints receive no requests, why `start` is still waiting, or why one endpoint
   * receives all requests. Returns an empty array if there is nothing to report.
   */
  explain(): readonly string[];
  /**
   * Starts health checks, the timer for outlier detection, and reading snapshots. Resolves after
   * the first snapshot, or when `stop` is called. Picks also work before `start`. If a later
   * snapshot is invalid or the source fails, the endpoints stay unchanged, and a warning and
   * `explain` report it.
   *
   * @throws The source's error, or `invalid-option` if the first snapshot is invalid.
   */
  start(): Promise<void>;
  /**
   * Stops all background work. Queued and new requests fail with `stopped`. Requests in flight are
   * not aborted and finish normally, but are not retried.
   */
  stop(): Promise<void>;
  [Symbol.asyncDispose](): Promise<void>;
}
