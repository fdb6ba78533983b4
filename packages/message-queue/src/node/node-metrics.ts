import type { RaftNode } from "@quorate/raft";
import type { StateMachine } from "@quorate/replication";
import { describeMetrics, type MetricTable } from "@quorate/runtime/metrics/internal";
import type { QueueClientMetrics } from "../client/metrics.ts";
import { CENSUS_SOURCES } from "../jobs/census.ts";
import type { JobMetrics } from "../jobs/job-metrics.ts";

type LogMetrics = ReturnType<RaftNode<StateMachine>["metrics"]>;

/** The result of `MessageQueue.metrics`. All values are numbers. */
export interface QueueMetrics extends LogMetrics, QueueClientMetrics {
  /** The number of lines that `explain` returns. */
  readonly problems: number;
}

const NODE: MetricTable<{ problems: number }> = {
  problems: ["gauge", "Number of problems that explain() reports."],
};

export function nodeMetrics(
  log: LogMetrics,
  client: QueueClientMetrics,
  problems: number,
  jobs: JobMetrics,
): QueueMetrics {
  const metrics = describeMetrics({ ...log, problems, ...client }, (writer) => {
    writer.include(log);
    writer.table("quorate_node", NODE, { problems });
    writer.include(client);
    jobs.write(writer);
  });
  CENSUS_SOURCES.set(metrics, jobs);
  return metrics;
}
