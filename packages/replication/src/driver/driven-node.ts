import type { ReplicatedLog, ReplicationStatus } from "../replicated-log.ts";
import type { ReplicationError } from "../replication-error.ts";
import type { StateMachine } from "../state-machine.ts";

/** One member of a cluster that replicates a log. `Status` is what its algorithm says of itself. */
export interface DrivenNode<
  S extends StateMachine = StateMachine,
  Status extends ReplicationStatus = ReplicationStatus,
>
  extends ReplicatedLog<S>, AsyncDisposable {
  /**
   * Reads its disk and joins its cluster. While it restores its state from a snapshot, it votes and keeps
   * entries, and answers nobody. Resolves when that is over, which does not wait for a leader or for what came
   * after the snapshot.
   *
   * @throws {ReplicationError} `damaged`, `wrong-directory`, `data-lost`; `stopped` when `stop` comes
   * before it is over.
   */
  start(): Promise<void>;
  /**
   * Leaves the cluster and closes its files. A leader may tell another voter to take its place at once. What
   * is under way ends as `unknown` with `stopped`. Resolves when nothing is written any more. A second call
   * has no effect; there is no second start.
   */
  stop(): Promise<void>;
  /** Told once if the node had to stop by itself: a write failed, an invariant broke, its data is lost. */
  onFailure(listener: (error: ReplicationError) => void): () => void;
  /**
   * Takes a snapshot now, so that a restart replays none of the entries applied so far. Resolves
   * when the snapshot is on disk.
   *
   * @throws {ReplicationError} `stopped`, or `storage-failed` if the snapshot cannot be written.
   */
  takeSnapshot(): Promise<void>;
  status(): Status;
  /** Counters since the start, and gauges. */
  metrics(): NodeMetrics;
}

export interface NodeMetrics {
  readonly proposals: number;
  readonly committed: number;
  readonly reads: number;
  readonly leaderChanges: number;
  readonly snapshotsTaken: number;
  readonly snapshotsSent: number;
  /** Those of them that went on where an earlier transfer had ended. */
  readonly snapshotsResumed: number;
  readonly snapshotsReceived: number;
  /** Messages that the transport's queue had no room for; the core sends them again when it must. */
  readonly messagesDropped: number;
  /** Messages that no version of this program sends. */
  readonly messagesRefused: number;
  readonly waitingProposals: number;
  readonly waitingReads: number;
}
