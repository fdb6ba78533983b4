import type { NetworkAddress, TlsOptions } from "@quorate/transport/tcp";
import type { MemberHealth, MemberMetrics, RemoveOptions } from "../../member/member.ts";
import type { WaitOptions } from "../../replicated-log.ts";
import type { ReplicationError } from "../../replication-error.ts";
import type { HistoryStatus } from "../archive/stored-history.ts";
import type { BackupMetrics } from "../backups/backup-schedule.ts";
import type { ActionCalls, ActionsOf, QueriesOf, StateOf } from "../definition/definition.ts";
import type { ActionEvent, StateChange } from "../history/action-history.ts";
import type { Change } from "../history/change.ts";
import type { Changes, ChangesOptions, EventOf } from "../protocol/follow-changes.ts";
import type { CallMetrics } from "../protocol/pending-calls.ts";
import type { TimerControl } from "../timers/timer-control.ts";

/**
 * One node's replica of a state. Write `Replicated<typeof definition>`, or give the types of the
 * state, the actions and the queries, if any: `Replicated<State, A, Q>`.
 */
export interface Replicated<
  D,
  A = ActionsOf<D>,
  Q = object,
  State = StateOf<D>,
> extends AsyncDisposable {
  /** The address by which the other nodes know this one; `"local"` if it does not listen. */
  readonly address: string;
  /**
   * Applies an action exactly once. A call resolves with a copy of the result once its writes are
   * on the disks of a majority and this node has applied them. The calls of one node are applied in
   * their order.
   *
   * A call rejects with whatever the action threw, or with a `ReplicationError`. The state is then
   * unchanged, except with the code `outcome-unknown`: the action may have run, or may still run.
   */
  readonly actions: ActionCalls<A>;
  /** Runs a named query of the definition, with the guarantees and errors of `read`. */
  readonly queries: ActionCalls<Q & QueriesOf<D>>;
  /** Lists, reruns and cancels timers. */
  readonly timers: TimerControl;
  /**
   * Runs `query` on a state that includes every call that has resolved on any node, and returns a
   * copy of its result. Changes that the query makes are discarded.
   *
   * @throws {ReplicationError} `unavailable`, `version-mismatch`, `stopped`; `out-of-sync` as in
   * `repair`.
   */
  read<Result>(query: (state: State) => Result, options?: WaitOptions): Promise<Result>;
  /**
   * Same as `read`, but synchronous and without contacting other nodes. The state includes this
   * node's own resolved calls, and may lag behind the others without bound.
   *
   * @throws {ReplicationError} `unavailable` until `ready` has resolved, unless the node has
   * `readLocalBeforeReady`.
   */
  readLocal<Result>(query: (state: State) => Result): Result;
  /** Resolves once a majority is reachable and this node can serve. Calls and reads wait anyway. */
  ready(options?: WaitOptions): Promise<void>;
  /**
   * Subscribes to each action that this node applies, with its arguments and in order. The first
   * event is a gap, and another follows whenever actions are unknown, as after a restore. On a gap,
   * `readLocal` in the listener returns the state at its index.
   */
  onChange(
    listener: (event: ActionEvent<A>) => void,
    options: { readonly eachAction: true },
  ): () => void;
  /**
   * Subscribes to changes of this node's state. Several changes may share one call. The listener
   * can use `readLocal`.
   */
  onChange(listener: (change: StateChange) => void): () => void;
  /**
   * Reads each change after a position, once and in order, and then waits for more. The nodes need
   * `backups` or `history`.
   *
   * The iteration throws a `ReplicationError`: `history-missing` if changes are no longer stored;
   * `unavailable` after `timeoutMs` in which the node cannot serve it; `version-mismatch`, `stopped`.
   */
  changes(options?: ChangesOptions): Changes<Change<A, EventOf<Q & QueriesOf<D>>>>;
  /**
   * Subscribes to changes of the leader. `leader` is an address, or `undefined` during elections.
   * If a leader is already known, the listener is first called with it, asynchronously.
   */
  onLeader(listener: (leader: string | undefined) => void): () => void;
  /**
   * Subscribes to problems that no call reports: the node failed or was removed (`stopped`).
   * Without a listener, they become process warnings.
   */
  onError(listener: (error: ReplicationError) => void): () => void;
  status(): ReplicatedStatus;
  /**
   * For an orchestrator's probes. `isCaughtUp` is false if this node's migration fails, and
   * if the node started with code older than the state. During a change of
   * `version`, it is also true on nodes that cannot serve.
   */
  health(): MemberHealth;
  metrics(): ReplicatedMetrics;
  /** Describes each problem that keeps this node from serving, a wrong clock, a nearly full state, failed timers and a failed backup. */
  explain(): string[];
  /** Removes this node from the cluster, then stops it. */
  leave(options?: WaitOptions): Promise<void>;
  /** Removes another node, for example one whose machine is lost. */
  remove(address: NetworkAddress, options?: RemoveOptions): Promise<void>;
  /**
   * Makes a learner a voter, once it has caught up. Works on any node, and is safe to repeat.
   *
   * @throws {ReplicationError} `invalid-option` if the address is not a member; `unavailable`,
   * `outcome-unknown`, `stopped`.
   */
  promote(address: NetworkAddress, options?: WaitOptions): Promise<void>;
  /**
   * Makes the voter `to` the leader, by default the most up-to-date other one. Works on any node.
   *
   * @throws {ReplicationError} `invalid-option` if there is no such voter; `unavailable`,
   * `outcome-unknown`, `stopped`.
   */
  transferLeadership(to?: NetworkAddress, options?: WaitOptions): Promise<void>;
  /**
   * Writes the state, its timers and its idempotency keys to a new file, atomically and durably. It
   * includes every call that has resolved on any node.
   *
   * @throws {ReplicationError} Same as `read`.
   * @throws {FileSystemError} `already-exists`, or any failure of the disk.
   */
  backup(path: string): Promise<void>;
  /**
   * Verifies a backup, migrates it if it is older, and makes it the state of this cluster.
   *
   * It is safe to retry after `unavailable` or `outcome-unknown`.
   *
   * @throws {ReplicationError} `not-empty` if a call has changed the state, or a backup was restored;
   * `corrupt`, `version-mismatch`, `unavailable`, `outcome-unknown`, `stopped`.
   * @throws {FileSystemError} If the file cannot be read.
   */
  restore(path: string): Promise<void>;
  /**
   * Sets `this.now` back if it is in the future and all members are running.
   *
   * It also ends the error `out-of-sync`, which means that no node can reproduce a call that release
   * 0.2.0 has logged. The cluster then continues with this node's replay of that call.
   *
   * @throws {ReplicationError} `unavailable`, `outcome-unknown`, `stopped`.
   */
  repair(): Promise<void>;
  /** Uses new certificates for future connections. */
  reloadTls(tls: TlsOptions): void;
  /**
   * Rejects new calls, lets pending actions, reads and other calls finish for up to two seconds,
   * takes a snapshot, and releases the port and the directory. A call that is still pending then
   * rejects with `stopped`, or with `outcome-unknown` if it may take effect. The node remains a
   * member. If it is sending a state, as in a migration, it first spends up to six more seconds on
   * that.
   */
  stop(): Promise<void>;
}

/** The metrics of the member, of this node's calls, and of its replica. */
export interface ReplicatedMetrics extends MemberMetrics, CallMetrics, BackupMetrics {
  /** `status().isReady` as 0 or 1. */
  readonly isReady: number;
  readonly stateVersion: number;
  /** Same as in `status()`. */
  readonly stateBytes: number;
  /** Same as in `status()`. */
  readonly quotaBytes: number;
  /** This node's `version` option. */
  readonly codeVersion: number;
  /** How often this node had to run calls again, because those of another node came first. */
  readonly overtakenRounds: number;
  /** How far this node's clock is ahead of the other members. 0 if it is within a second. */
  readonly clockSkewMs: number;
  /** Pending timers. */
  readonly timers: number;
  /** Timers whose action threw, and that have been neither rerun nor discarded. */
  readonly failedTimers: number;
  /** Stored idempotency keys. */
  readonly idempotencyKeys: number;
  /** The clients of `connect` that this node serves. */
  readonly clients: number;
  /** The size of the history on this node's disk. */
  readonly historyBytes: number;
  /** On the leader, the calls of this many milliseconds are not yet in `backups.to`. Otherwise 0. */
  readonly backupLagMs: number;
}

export interface ReplicatedStatus {
  /** The cluster's random ID, once this node knows it. A restore or a recovery gives a new one. */
  readonly clusterId: string | undefined;
  /** Whether calls and reads are served, as far as this node knows. */
  readonly isReady: boolean;
  /** Not a lock: a partitioned leader believes this for up to two election timeouts longer. */
  readonly isLeader: boolean;
  readonly leader: string | undefined;
  readonly voters: readonly string[];
  /** The non-voting replicas. */
  readonly learners: readonly string[];
  /** The version of the state; 0 until the cluster has one. */
  readonly version: number;
  /** This node's `build` option. */
  readonly build: string;
  /** Undefined if the node stores no history. */
  readonly history: HistoryStatus | undefined;
  /** The estimated memory of the state, its timers and its idempotency keys on this node. */
  readonly stateBytes: number;
  /** The size beyond which calls cannot grow the state: the lowest quota of all members. */
  readonly quotaBytes: number;
  /** Only on the leader: the other members, by address. */
  readonly followers: Readonly<Record<string, FollowerLag>> | undefined;
}

/** The leader's view of another member. */
export interface FollowerLag {
  /** Committed log entries that it has not stored. Undefined until it has responded to this leader. */
  readonly lag: number | undefined;
  /** False once it has been silent for an election timeout, or has disconnected. */
  readonly isResponsive: boolean;
}
