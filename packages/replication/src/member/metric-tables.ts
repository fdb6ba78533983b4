/** The Prometheus metrics that a member adds to those of its log. */
import type { MetricTable } from "@quorate/runtime/metrics/internal";
import type { NodeMetrics } from "../driver/consensus-node.ts";
import type { LogPositions } from "../driver/metric-tables.ts";
import type { MemberMetrics } from "./member.ts";

export const MEMBER_METRICS: MetricTable<
  Omit<MemberMetrics, keyof NodeMetrics | keyof LogPositions>
> = {
  isAlive: ["gauge", "Whether the node has neither stopped nor failed."],
  isCaughtUp: ["gauge", "Whether the node has a leader and has applied the committed entries."],
  hasLeader: ["gauge", "Whether the node knows of a leader."],
  voters: ["gauge", "Voters in the cluster."],
  learners: ["gauge", "Non-voting replicas in the cluster."],
  problems: ["gauge", "Lines that explain() returns."],
};
