/** The Prometheus metrics of `replicate()` and its clients. */
import type { Durations } from "@quorate/runtime/metrics";
import type { MetricTable } from "@quorate/runtime/metrics/internal";
import type { MemberMetrics } from "../../member/member.ts";
import type { CallMetrics } from "../protocol/pending-calls.ts";
import type { ReplicatedMetrics } from "./replicated.ts";

export const CALL_METRICS: MetricTable<CallMetrics & { call: Durations }> = {
  calls: ["counter", "Calls made on this node or client, or served for clients."],
  failedCalls: ["counter", "Calls that the cluster could not serve."],
  pendingCalls: ["gauge", "Calls that wait for their result."],
  call: ["histogram", "Time from a call until its result or failure."],
};

export const REPLICATE_METRICS: MetricTable<
  Omit<ReplicatedMetrics, keyof MemberMetrics> & { call: Durations }
> = {
  ...CALL_METRICS,
  isReady: ["gauge", "Whether calls and reads are served."],
  stateVersion: ["gauge", "Version of the replicated state."],
  codeVersion: ["gauge", "This node's version option."],
  overtakenRounds: ["counter", "Rounds of calls that this node had to run again."],
  clockSkewMs: ["gauge", "How far this node's clock is ahead of the other members."],
  timers: ["gauge", "Pending timers."],
  failedTimers: ["gauge", "Timers whose action threw."],
  droppedTimers: ["gauge", "Failed timers that were dropped at the limit."],
  clients: ["gauge", "Clients that this node serves."],
  backups: ["counter", "Scheduled backups that this node has written and verified."],
  failedBackups: ["counter", "Attempts at a scheduled backup that have failed on this node."],
  backupTimestampMs: ["gauge", "When this node last knew that the newest backup was current."],
};
