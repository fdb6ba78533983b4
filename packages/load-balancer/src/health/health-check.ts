import type { Endpoint } from "../endpoint.ts";

/**
 * Checks one endpoint. Resolves if it is healthy, and otherwise rejects with the reason. Resolving
 * with `false`, or with a `Response` whose status is not 2xx, also fails the check. The signal
 * aborts on timeout or when the endpoint is removed, and the result is then ignored.
 */
export type HealthCheck = (
  endpoint: Endpoint,
  signal: AbortSignal,
) => Promise<void | boolean | Pick<Response, "ok" | "status">>;

/** Options for active health checks. */
export interface HealthCheckOptions {
  /** `tcpCheck()`, `httpCheck()`, or your own. */
  readonly check: HealthCheck;
  /** Delay between the end of one check and the start of the next, in ms, plus a random 0 to 20 %. @default 5000 */
  readonly intervalMs?: number;
  /** Timeout in ms, after which a check fails even if it ignores its signal. @default 1000 */
  readonly timeoutMs?: number;
  /** Number of consecutive failures that marks an endpoint unhealthy. At least 1. @default 3 */
  readonly unhealthyThreshold?: number;
  /** Number of consecutive successes that marks it healthy again. At least 1. @default 2 */
  readonly healthyThreshold?: number;
}
