/**
 * Parts for sibling packages. They can change in any release.
 *
 * @packageDocumentation
 */
export { DurationHistogram } from "./duration-histogram.ts";
export { Exposition, type Labels } from "./exposition.ts";
export { describeMetrics, type MetricTable, MetricWriter } from "./metric-writer.ts";
