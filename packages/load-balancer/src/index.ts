/**
 * A client-side load balancer. It picks an endpoint for each request, and tracks the health and
 * latency of the endpoints from the outcomes.
 *
 * @example
 * ```ts
 * import { createLoadBalancer } from "@quorate/load-balancer";
 *
 * const balancer = createLoadBalancer({
 *   endpoints: [
 *     { id: "a", host: "127.0.0.1", port: 8081 },
 *     { id: "b", host: "127.0.0.1", port: 8082 },
 *   ],
 * });
 * const pick = balancer.pick();
 * console.log(`send the request to port ${pick.endpoint.port}`);
 * pick.done({ kind: "success" });
 * ```
 *
 * @packageDocumentation
 */
export { createLoadBalancer, type LoadBalancerDependencies } from "./create-load-balancer.ts";
export type { AttemptControl } from "./attempt-control.ts";
export type { AcquireOptions, Attempt, ExecuteOptions, LoadBalancer } from "./load-balancer.ts";
export type { Endpoint, EndpointState, EndpointStatus } from "./endpoint.ts";
export type { EndpointInput, UrlEndpoint } from "./endpoint-input.ts";
export { CANCELLED, type Outcome, SUCCESS } from "./outcome.ts";
export type { Pick, PickContext } from "./pick.ts";
export type { AvoidanceEvent, HealthEvent, HealthEventType } from "./health-event.ts";
export type { BalancerMetrics, DurationSummary, EndpointMetrics } from "./balancer-metrics.ts";
export type {
  ConcurrencyOptions,
  HedgeOptions,
  LoadBalancerOptions,
  PendingOptions,
  RetryOptions,
} from "./options.ts";
export type { PolicyName, PolicyOptions } from "./core/policy-options.ts";
export type { Probe, ProbeResponse } from "./probes.ts";
export type { SlowStartOptions } from "./core/slow-start.ts";
export type { CircuitBreakerOptions, CircuitState } from "./core/circuit-breaker.ts";
export type { Gradient2Options } from "./core/gradient2.ts";
export type { RetryBudgetOptions } from "./core/retry-budget.ts";
export type { OutlierOptions } from "./core/outlier-detector.ts";
export type { HealthCheck, HealthCheckOptions } from "./health/health-check.ts";
export { tcpCheck } from "./health/tcp-check.ts";
export { httpCheck, type HttpCheckOptions } from "./health/http-check.ts";
export { LoadBalancerError, type LoadBalancerErrorCode } from "./load-balancer-error.ts";
