import type { Outcome } from "./outcome.ts";
import type { SessionCommand } from "./session.ts";
import type { StateMachine } from "./state-machine.ts";

/**
 * The freshness of a read.
 *
 * - `linearizable`: sees every write that was acknowledged before the read started. Costs one round
 *   of messages, which concurrent reads share (Raft dissertation, §6.4).
 * - `stale`: sees this node's current state. It never goes backwards on one node, may lag without
 *   limit, and needs no quorum.
 */
export type ReadConsistency = "linearizable" | "stale";

/**
 * A log of commands that a cluster agrees on, and that each node applies to its state machine `S`.
 * Raft, Paxos and Zab implement it, and pass the suite in `@quorate/replication/compliance`.
 */
export interface ReplicatedLog<S extends StateMachine = StateMachine> {
  /**
   * This node's state machine, for local code that subscribes to it. Only the log may change it.
   * Use `read` to query it with a freshness guarantee.
   */
  readonly machine: S;
  /** Whether this node's files are encrypted. @internal */
  readonly isEncrypted?: boolean;
  /**
   * Proposes a command. Cluster failures are reported in the outcome, not as a rejected promise.
   * You can reuse the buffer as soon as the call returns.
   *
   * @throws {ReplicationError} `invalid-option` if `command` is not bytes or an option is invalid.
   */
  propose(command: Uint8Array, options?: ProposeOptions): Promise<Outcome>;
  /**
   * Opens a session, in which commands can be retried safely, and returns its ID. The session
   * expires after `sessionTtlMs` of log time without a command.
   *
   * The ID is a random safe integer, so it is not reused after a wipe, a restore or a recovery.
   * While the cluster has no `clusterId`, it is the index of the log entry instead.
   *
   * @throws {ReplicationError} `invalid-option`.
   */
  openSession(options?: OpenSessionOptions): Promise<Outcome<number>>;
  /**
   * Runs `query` on this node's state machine once it is as fresh as `consistency` requires. The
   * query must not change the state or retain a reference to it.
   *
   * @throws {ReplicationError} `unavailable` if freshness cannot be confirmed in time; `stopped`;
   * `invalid-option`.
   */
  read<A>(query: (state: S) => A, options?: ReadOptions): Promise<ReadResult<A>>;
  /** Returns this node's current view of itself and the cluster. */
  status(): ReplicationStatus;
  /** Returns human-readable reasons why this node cannot make progress, or an empty array. */
  explain(): string[];
  /**
   * Subscribes to leader changes. `leader` is undefined when this node knows no leader. The
   * listener is not called for the current leader. Returns a function that unsubscribes.
   */
  onLeader(listener: (leader: string | undefined, term: number) => void): () => void;
}

/** Options for a call that waits for the cluster. */
export interface WaitOptions {
  /**
   * Stops the wait. A proposal in flight then has the outcome `unknown`. If the signal is already
   * aborted, the call rejects with its reason and nothing is proposed.
   */
  readonly signal?: AbortSignal;
  /**
   * Maximum wait, in ms. After it, a proposal has the outcome `unknown` with the reason `timeout`.
   *
   * @default 5_000
   */
  readonly timeoutMs?: number;
}

/** Options for a call that only the leader can serve. */
export interface ForwardOptions {
  /**
   * Whether a follower forwards the proposal to the leader, waiting for an election or a leadership
   * transfer to finish if necessary. Otherwise a follower rejects it immediately as `not-leader`.
   * Forwarded proposals that are in flight together can be applied in any order.
   *
   * @default false
   */
  readonly forward?: boolean;
}

/** Options for `ReplicatedLog.propose`. */
export interface ProposeOptions extends WaitOptions, ForwardOptions {
  /** Makes retries safe. Without it, a command that is proposed twice may be applied twice. */
  readonly session?: SessionCommand;
}

/** Options for `ReplicatedLog.openSession`. */
export interface OpenSessionOptions extends WaitOptions, ForwardOptions {
  /**
   * Makes the call idempotent: while the session lives, calls with the same nonce return its ID
   * instead of opening another session. Pick a random safe integer of at least 1 for each session,
   * and reuse it for every retry. Two clients must never use the same nonce, because they would
   * share a session. It has no effect while the cluster has no `clusterId`.
   */
  readonly nonce?: number;
}

/** Options for `ReplicatedLog.read`. */
export interface ReadOptions extends WaitOptions {
  /** @default "linearizable" */
  readonly consistency?: ReadConsistency;
}

/** The result of `ReplicatedLog.read`. */
export interface ReadResult<A> {
  /** The index of the last entry that had been applied when the query ran. */
  readonly index: number;
  /** The value that the query returned. */
  readonly value: A;
}

/** A node's view of itself and its cluster. */
export interface ReplicationStatus {
  readonly nodeId: string;
  /**
   * Identifies the cluster and its history. It is the same on all members and survives restarts,
   * elections and membership changes. It changes when the cluster is created again from empty
   * directories, and when a recovery, such as `recoverRaft`, reports `isChanged`. Restoring copies
   * of the data directories without a recovery does not change it. Compare it only for equality.
   *
   * It is undefined on a stopped node, until the first leader has committed it, and while any
   * member runs a release that has no cluster IDs.
   */
  readonly clusterId?: string | undefined;
  readonly role: "leader" | "follower" | "candidate" | "stopped";
  /** The current leader, if this node knows one. */
  readonly leader: string | undefined;
  /** The Raft term or the Paxos ballot round. */
  readonly term: number;
  /** The highest index that this node knows to be committed. */
  readonly commitIndex: number;
  /** The highest index that this node has applied to its state machine. */
  readonly appliedIndex: number;
  /** The index of the last entry in this node's log. */
  readonly lastIndex: number;
  /** The first index that is still in the log. Earlier entries are in the snapshot. */
  readonly firstIndex: number;
  /** The voting members, as far as this node knows. */
  readonly voters: readonly string[];
}
