import { describeMetrics, type MetricTable } from "@quorate/runtime/metrics/internal";
import type { Durations } from "@quorate/runtime/metrics";
import type { BalancerMetrics, EndpointMetrics } from "./balancer-metrics.ts";

/** The values of an endpoint that are rendered, but are not part of its `EndpointMetrics`. */
export interface EndpointExtras {
  readonly isHealthy: boolean;
  readonly attemptDuration: Durations;
}

const BALANCER: MetricTable<BalancerMetrics> = {
  picks: ["counter", "Endpoints picked, one for each attempt."],
  retries: ["counter", "Retries, including failovers."],
  budgetExhausted: ["counter", "Retries and hedges that the budget did not allow."],
  hedges: ["counter", "Hedges sent."],
  hedgeWins: ["counter", "Hedges that responded before the first attempt."],
  shed: ["counter", "Requests rejected because of their priority."],
  overloaded: ["counter", "Requests that met the concurrency limit or a full pending queue."],
  deadlines: ["counter", "Requests that timed out in the pending queue."],
  pending: ["gauge", "Requests in the pending queue."],
  inFlight: ["gauge", "Attempts in flight."],
  concurrencyLimit: ["gauge", "The current concurrency limit."],
  panic: ["gauge", "Whether the balancer also uses unhealthy endpoints."],
};
const ENDPOINT: MetricTable<Omit<EndpointMetrics, "throughputPerSecond"> & EndpointExtras> = {
  picks: ["counter", "Attempts sent to the endpoint."],
  retries: ["counter", "Attempts that were retries, failovers or hedges."],
  inFlight: ["gauge", "Attempts in flight to the endpoint."],
  successes: ["counter", "Attempts that succeeded."],
  failures: ["counter", "Attempts that failed."],
  cancelled: ["counter", "Attempts that the caller aborted or that lost to another attempt."],
  ejections: ["counter", "Ejections by outlier detection."],
  isHealthy: ["gauge", "Whether the endpoint is neither unhealthy, ejected nor draining."],
  attemptDuration: ["histogram", "Latency of attempts that succeeded or failed, with queueing."],
};

/** @param extras In the order of `metrics.endpoints`. */
export function describeBalancer(
  metrics: BalancerMetrics,
  extras: readonly EndpointExtras[],
): BalancerMetrics {
  return describeMetrics(metrics, (writer) => {
    writer.table("quorate_balancer", BALANCER, metrics);
    for (const [at, endpoint] of metrics.endpoints.entries()) {
      const all = { ...endpoint, ...extras[at]! };
      writer.table("quorate_balancer_endpoint", ENDPOINT, all, { endpoint: endpoint.id });
    }
  });
}
