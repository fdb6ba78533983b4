import type { FlowLimits } from "@quorate/replication/internal";
import type { LogPosition } from "@quorate/replication/driver";

/** Options of a `RaftCore`. The caller must validate them, and must not change them later. */
export interface CoreOptions extends FlowLimits {
  /** This node's name. */
  readonly id: string;
  /** The group's name, which varies the order in which voters campaign. */
  readonly group?: string | undefined;
  /** The initial voters. They apply until the log contains a configuration. */
  readonly voters: readonly string[];
  /**
   * Returns the position that this node's log must reach before it votes or campaigns. Earlier
   * configurations may list a removed node with the same name. @default the start of the log
   */
  readonly joinedAt?: () => LogPosition;
  /** A follower campaigns, in its turn, after this long without contact with its leader, in ms. */
  readonly electionTimeoutMs: number;
  /** Interval between a leader's heartbeats, in ms. */
  readonly heartbeatMs: number;
  /** Maximum bytes of entries in one append message. A larger entry is sent alone. */
  readonly maxAppendBytes: number;
  /** Maximum bytes of uncommitted proposals on a leader. Further proposals are rejected. */
  readonly maxUncommittedBytes: number;
  /** Maximum bytes of applied and durable entries to cache in memory. @default no limit */
  readonly maxLogBytesInMemory?: number;
  /**
   * Enables read leases: after contact with a leader, a node votes for no other for an election
   * timeout.
   *
   * @default false
   */
  readonly readLeases?: boolean;
  /**
   * Lets an idle group stop its heartbeats and timers. The driver must then call `wake` when a node
   * in `quiescentWith` stops responding.
   *
   * @default false
   */
  readonly quiesces?: boolean;
  /**
   * Lets a busy leader leave a commit for its next append or heartbeat to announce. Followers then
   * apply it up to a heartbeat later, so use it only if callers write through the leader.
   *
   * @default false
   */
  readonly defersCommitNotices?: boolean;
}
