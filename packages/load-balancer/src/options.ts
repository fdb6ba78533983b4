import type { CircuitBreakerOptions } from "./core/circuit-breaker.ts";
import type { Gradient2Options } from "./core/gradient2.ts";
import type { OutlierOptions } from "./core/outlier-detector.ts";
import type { PolicyName, PolicyOptions } from "./core/policy-options.ts";
import type { RetryBudgetOptions } from "./core/retry-budget.ts";
import type { SlowStartOptions } from "./core/slow-start.ts";
import type { Endpoint } from "./endpoint.ts";
import type { EndpointInput } from "./endpoint-input.ts";
import type { HealthCheckOptions } from "./health/health-check.ts";

/** Limits on retries. They apply to `execute`, the undici dispatcher and the proxy. */
export interface RetryOptions {
  /**
   * Maximum number of attempts per request, from 1 to 100, including hedges but not failovers.
   * Setting it also changes the default of `maxFailovers` to 0, so 1 disables all retries.
   *
   * @default 3
   */
  readonly maxAttempts?: number;
  /**
   * Maximum number of times that a request moves to another endpoint after a refused or reset
   * connection, from 0 to 1000. Such a failover is immediate, and requires a request that is safe
   * to repeat. The request goes through the endpoints at most twice.
   *
   * @default 32, or 0 if `maxAttempts` is set
   */
  readonly maxFailovers?: number;
  /** Limits the retries and hedges of all requests together. */
  readonly budget?: RetryBudgetOptions;
  /**
   * Maximum random delay before the second retry, in ms. It doubles for each later retry, up to a
   * minute. The first retry is immediate.
   *
   * @default 25
   */
  readonly backoffMs?: number;
}

/** Options for hedging: sending a slow idempotent request to a second endpoint as well. */
export interface HedgeOptions {
  /** Hedge after this percentile of recent latencies, between 0 and 100 exclusive. @default 95 */
  readonly percentile?: number;
}

/** A fixed or adaptive limit on the requests in flight to all endpoints together. */
export type ConcurrencyOptions =
  | { readonly limit: number }
  | { readonly adaptive: Gradient2Options };

/** Options for the queue in which requests wait at the concurrency limit. */
export interface PendingOptions {
  /** Maximum queue length, from 0. Further requests fail with `overloaded`. @default 1000 */
  readonly max?: number;
  /** Maximum wait in ms, after which the request fails with `deadline`. @default 1000 */
  readonly timeoutMs?: number;
}

/** The iterator of a source of endpoint snapshots. */
export interface SnapshotIterator<Input = Endpoint> extends AsyncIterator<readonly Input[], void> {
  /** Describes why no new snapshot is available. The balancer's `explain()` includes it. */
  readonly explain?: () => string | undefined;
}

/**
 * Options for `createLoadBalancer`. Only the endpoints can change later. An unknown option throws.
 * An endpoint may have properties of your own.
 *
 * @typeParam Input The form of the endpoints. Use `Endpoint` to require a host and a port.
 */
export interface LoadBalancerOptions<Input extends EndpointInput = EndpointInput> {
  /**
   * The endpoints, or a sequence of snapshots of which each replaces the previous one. The list may
   * be empty. The iterator may have an `explain` method that describes what it is waiting for.
   */
  readonly endpoints: readonly Input[] | AsyncIterable<readonly Input[]>;
  /** The policy that chooses among the healthy endpoints. @default "adaptive" */
  readonly policy?: PolicyName | PolicyOptions;
  /** Ramps up the traffic to new and recovered endpoints. It moves no `hashKey`. @default off */
  readonly slowStart?: SlowStartOptions;
  /** The zone of this client. Its endpoints are preferred while enough of them are healthy. */
  readonly localZone?: string;
  /**
   * If less than this percentage of the endpoints is healthy, unhealthy ones also get requests,
   * including writes (panic mode). With 0, an unhealthy endpoint is never used, not even as the
   * last resort of a retry. From 0 to 100.
   *
   * @default only if no endpoint is healthy
   */
  readonly panicThresholdPercent?: number;
  /**
   * The multiple of its normal load that a healthy endpoint can handle, from 1 to 100. Traffic
   * spills over to the next priority or zone when healthy / total × this factor is below 1.
   *
   * @default 1.4
   */
  readonly overprovisioningFactor?: number;
  /** Active health checks, which run from `start()` or the first request. @default off */
  readonly healthCheck?: HealthCheckOptions;
  /** Ejects endpoints based on the outcomes of requests. @default on */
  readonly outlierDetection?: OutlierOptions | false;
  /** Gives each endpoint a circuit breaker, which suspends it while it fails. @default off */
  readonly circuitBreaker?: CircuitBreakerOptions;
  /** Limits on retries and failovers, which are on by default. */
  readonly retry?: RetryOptions;
  /** Sends a slow idempotent request to a second endpoint as well. @default off */
  readonly hedge?: HedgeOptions;
  /** Limits the requests in flight to all endpoints together. @default unlimited */
  readonly concurrency?: ConcurrencyOptions;
  /** The queue at the concurrency limit. Applies only with `concurrency`. */
  readonly pending?: PendingOptions;
  /**
   * Load shedding. Element `p` is the fraction of the concurrency limit, from 0 to 1, at which
   * requests of priority `p` are shed. Priorities beyond the end use the last element. Applies only
   * with `concurrency`. Off by default.
   */
  readonly shedAbove?: readonly number[];
}

/** Validated options, with the policy in object form. */
export type CheckedOptions = LoadBalancerOptions & {
  readonly policy: PolicyOptions;
};
