import { describeMetrics, type MetricTable } from "@quorate/runtime/metrics/internal";

/** The routing of one `ShardedKv`. The client of each group has the metrics of its own calls. */
export interface ShardingMetrics {
  /** Calls of `get`, and pages of scans. */
  readonly reads: number;
  readonly writes: number;
  /** Cached ranges that were outdated, because they had split, merged or started to move. */
  readonly staleRanges: number;
  /** Calls that are waiting now for a group to serve their key. */
  readonly waitingLookups: number;
  /** Calls that failed because no group served their key in time. */
  readonly lookupTimeouts: number;
}

const METRICS: MetricTable<ShardingMetrics> = {
  reads: ["counter", "Reads of a key or of a page of a scan."],
  writes: ["counter", "Puts, deletes and transactions."],
  staleRanges: ["counter", "Cached ranges that were outdated."],
  waitingLookups: ["gauge", "Calls that are waiting for a group to serve their key."],
  lookupTimeouts: ["counter", "Calls that failed because no group served their key in time."],
};

export function describeSharding(metrics: ShardingMetrics): ShardingMetrics {
  return describeMetrics(metrics, (writer) => writer.table("quorate_sharding", METRICS, metrics));
}
