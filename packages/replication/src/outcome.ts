/**
 * The result of a proposal.
 *
 * - `committed`: the command is permanently in the log, and `result` is the state machine's
 *   response.
 * - `rejected`: the command is not in the log and never will be. It is safe to propose it again.
 * - `unknown`: the command may be committed now, later or never. A retry can apply it twice, unless
 *   the retry uses the same session and sequence number.
 */
export type Outcome<R = Uint8Array> = CommittedOutcome<R> | RejectedOutcome | UnknownOutcome;

export interface CommittedOutcome<R> {
  readonly kind: "committed";
  /** Log index of the command. For a retry of an applied command, it may be a later index. */
  readonly index: number;
  readonly result: R;
}

export interface RejectedOutcome {
  readonly kind: "rejected";
  readonly reason: RejectionReason;
  /** The current leader, if this node knows one. Set only with `not-leader`. */
  readonly leader?: string;
}

export interface UnknownOutcome {
  readonly kind: "unknown";
  readonly reason: UnknownReason;
}

/**
 * - `not-leader`: this node is not the leader. Send the request to `leader`.
 * - `overloaded`: too much work is in flight. Retry later.
 * - `too-large`: the command exceeds `maxCommandBytes`.
 * - `superseded`: another leader's entry replaced the command in the log.
 * - `stopped`: the node has stopped or has not started.
 * - `session-expired`: the session no longer exists. This applies to the current attempt only: an
 *   earlier attempt of the same command may have been applied.
 * - `no-quorum`: returned by `reconfigure` only. Too few of the voters that the change would leave
 *   responded, so the cluster would have become unavailable.
 * - `wrong-cluster`: returned by `reconfigure` only. A new voter has the data of another cluster.
 *   `explain()` names it. Only a node with an empty directory can be added.
 */
export type RejectionReason =
  | "not-leader"
  | "overloaded"
  | "too-large"
  | "superseded"
  | "stopped"
  | "session-expired"
  | "no-quorum"
  | "wrong-cluster";

/**
 * - `timeout`: the command was not committed within the timeout.
 * - `aborted`: the caller's signal aborted.
 * - `leadership-lost`: this node lost leadership before the entry was committed, or the leader to
 *   which it forwarded the command was replaced.
 * - `snapshot`: a snapshot from the new leader replaced the part of the log that held the entry.
 * - `stopped`: the node stopped before the entry was committed.
 * - `connection-lost`: the connection to the node that handled the request broke before it replied.
 */
export type UnknownReason =
  | "timeout"
  | "aborted"
  | "leadership-lost"
  | "snapshot"
  | "stopped"
  | "connection-lost";
