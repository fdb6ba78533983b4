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
export { DurationHistogram, type Durations } from "./duration-histogram.ts";
export { Exposition, type Labels } from "./exposition.ts";
export { describeMetrics, type MetricTable, MetricWriter } from "./metric-writer.ts";
export { type MetricsSource, renderMetrics, type RenderMetricsOptions } from "./render-metrics.ts";
