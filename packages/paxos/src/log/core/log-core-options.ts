import type { FlowLimits } from "@quorate/replication/internal";

/** Options of a `LogCore`. The caller validates them, and they cannot change afterwards. */
export interface LogCoreOptions extends FlowLimits {
  /** This node's name. */
  readonly id: string;
  /** The group's name, which varies the order in which voters campaign. */
  readonly group?: string | undefined;
  /** The initial voters. A node that joins later is not among them. */
  readonly voters: readonly string[];
  /**
   * α: the maximum number of undecided slots, and the delay in slots before a configuration takes
   * effect.
   */
  readonly window: number;
  /** A follower starts a pre-vote, in its turn, after this long without contact with its leader. */
  readonly electionTimeoutMs: number;
  /** Interval between the leader's heartbeats. */
  readonly heartbeatMs: number;
  /** Maximum size of the entries in one message. A larger entry is sent alone. */
  readonly maxAppendBytes: number;
  /** Maximum size of the leader's undecided proposals. Further ones are `overloaded`. */
  readonly maxUncommittedBytes: number;
  /**
   * Maximum size of the applied, persisted entries that stay in memory.
   *
   * @default no limit
   */
  readonly maxLogBytesInMemory?: number;
}
