/**
 * Renders the `metrics()` of any Quorate objects for Prometheus.
 *
 * @example
 * ```ts
 * import { createLoadBalancer } from "@quorate/load-balancer";
 * import { renderMetrics } from "@quorate/runtime/metrics";
 *
 * await using balancer = createLoadBalancer({ endpoints: [{ id: "a", host: "a", port: 80 }] });
 * console.log(await renderMetrics({ balancer }));
 * ```
 *
 * @packageDocumentation
 */
export type { Durations } from "./duration-histogram.ts";
export { type MetricsSource, renderMetrics, type RenderMetricsOptions } from "./render-metrics.ts";
