/** Shared with sibling packages only. Any release can change it. */
export { DurationHistogram } from "./duration-histogram.ts";
export { Exposition, type Labels } from "./exposition.ts";
export { describeMetrics, type MetricTable, MetricWriter } from "./metric-writer.ts";
