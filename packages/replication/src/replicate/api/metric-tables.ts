/** The Prometheus metrics of a node. */
import type { Durations } from "@quorate/runtime/metrics";
import type { MetricTable } from "@quorate/runtime/metrics/internal";
import type { MemberMetrics } from "../../member/member.ts";
import { CALL_METRICS } from "../protocol/pending-calls.ts";
import type { ReplicatedMetrics } from "./replicated.ts";

export const REPLICATE_METRICS: MetricTable<
  Omit<ReplicatedMetrics, keyof MemberMetrics> & { call: Durations }
> = {
  ...CALL_METRICS,
  isReady: ["gauge", "Whether calls and reads are served."],
  stateVersion: ["gauge", "Version of the replicated state."],
  stateBytes: ["gauge", "Estimated memory of the replicated state."],
  quotaBytes: ["gauge", "Size beyond which calls cannot grow the state."],
  codeVersion: ["gauge", "This node's version option."],
  overtakenRounds: ["counter", "Rounds of calls that this node had to run again."],
  clockSkewMs: ["gauge", "How far this node's clock is ahead of the other members."],
  timers: ["gauge", "Pending timers."],
  failedTimers: ["gauge", "Timers whose action threw."],
  idempotencyKeys: ["gauge", "Stored idempotency keys."],
  clients: ["gauge", "Clients that this node serves."],
  historyBytes: ["gauge", "Size of the history on this node's disk."],
  backupLagMs: ["gauge", "On the leader, how far the location of the backups is behind."],
  backups: ["counter", "Scheduled backups that this node has written and verified."],
  failedBackups: ["counter", "Attempts at a scheduled backup that have failed on this node."],
  backupTimestampMs: ["gauge", "When this node last knew that the newest backup was current."],
};
