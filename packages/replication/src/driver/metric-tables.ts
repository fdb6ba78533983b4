/** The names, types and help texts of a log's metrics in Prometheus. */
import type { Durations } from "@quorate/runtime/metrics";
import type { MetricTable } from "@quorate/runtime/metrics/internal";
import type { NodeMetrics } from "./consensus-node.ts";

export const LOG_METRICS: MetricTable<NodeMetrics & { diskWrite: Durations }> = {
  proposals: ["counter", "Proposals that this node appended as leader."],
  committed: ["counter", "Entries that this node has seen committed."],
  reads: ["counter", "Read index requests. Concurrent linearizable reads share one."],
  leaderChanges: ["counter", "Changes of the leader that this node has seen."],
  snapshotsTaken: ["counter", "Snapshots that this node has taken."],
  snapshotsSent: ["counter", "Snapshots sent to other nodes."],
  snapshotsResumed: ["counter", "Sent snapshots that resumed an interrupted transfer."],
  snapshotsReceived: ["counter", "Snapshots received from a leader."],
  messagesDropped: ["counter", "Messages that the transport could not queue."],
  messagesRefused: ["counter", "Received messages that could not be decoded."],
  waitingProposals: ["gauge", "Proposals that wait for their outcome."],
  waitingReads: ["gauge", "Linearizable reads that wait."],
  diskWrite: ["histogram", "Time until a write to the log was on disk."],
};

/** What a log's `status()` adds to its counters. */
export interface LogPositions {
  readonly isLeader: boolean;
  readonly term: number;
  readonly commitIndex: number;
  readonly appliedIndex: number;
  readonly snapshotIndex: number;
}

export const POSITION_METRICS: MetricTable<LogPositions> = {
  isLeader: ["gauge", "Whether this node is the leader."],
  term: ["gauge", "The current term or ballot."],
  commitIndex: ["gauge", "Index of the last entry known to be committed."],
  appliedIndex: ["gauge", "Index of the last applied entry."],
  snapshotIndex: ["gauge", "Index of the last entry in the latest snapshot."],
};
