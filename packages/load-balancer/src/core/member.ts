import { type Endpoint, weightAsCandidate } from "../endpoint.ts";
import type { CircuitBreaker, CircuitState } from "./circuit-breaker.ts";
import { slowStartFactor, type SlowStartOptions } from "./slow-start.ts";

/** An endpoint and its health state. */
export interface Member {
  endpoint: Endpoint;
  /** Whether the endpoint has left the list, and only finishes its requests in flight. */
  isRemoved: boolean;
  checkedHealthy: boolean;
  /** The time at which the endpoint last entered service. Slow start begins then. */
  servingSinceMs: number;
  readonly breaker: CircuitBreaker | undefined;
  /** The circuit state that was last reported to listeners. */
  circuit: CircuitState;
  /** Whether the endpoint was last reported to listeners as avoided. */
  isAvoided: boolean;
  /** Whether the last request ended with a refused or reset connection. */
  connectionFailed: boolean;
  /** The time at which the last request ended with such a connection or a 503, otherwise -1. */
  unavailableAtMs: number;
}

/** Whether the endpoint's circuit breaker allows another request. */
export function isUsable({ breaker }: Member, nowMs: number): boolean {
  return breaker?.allows(nowMs) ?? true;
}

/** The endpoint's current weight under slow start. */
export function effectiveWeight(
  { endpoint, servingSinceMs }: Member,
  slowStart: SlowStartOptions,
  nowMs: number,
): number {
  return weightAsCandidate(endpoint) * slowStartFactor(slowStart, nowMs - servingSinceMs);
}
