/** The names, types and help texts of this package's metrics in Prometheus. */
import type { Durations, MetricTable } from "@quorate/runtime/metrics";
import type { NodeMetrics } from "./driver/consensus-node.ts";
import type { MemberMetrics } from "./member/member.ts";
import type { ReplicatedMetrics } from "./replicate/replicated.ts";
import type { CallMetrics } from "./replicate/pending-calls.ts";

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
interface LogPositions {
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

export const CALL_METRICS: MetricTable<CallMetrics & { call: Durations }> = {
  calls: ["counter", "Calls made on this node or client."],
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
  divergences: ["counter", "Times that this replica went out of sync."],
  clockSkewMs: ["gauge", "How far this node's clock is ahead of the other members."],
  timers: ["gauge", "Pending timers."],
  clients: ["gauge", "Clients that this node serves."],
};
