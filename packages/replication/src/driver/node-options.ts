import { is, type OptionRules } from "@quorate/runtime/options/internal";
import { ReplicationError, validate } from "../replication-error.ts";
import type { SessionOptions } from "../session-options.ts";

/** Options that Raft, Paxos and Zab nodes share. Use the same values on every node of a cluster. */
export interface NodeOptions {
  /**
   * Name of the consensus group, for running several groups on one transport. Each group has its
   * own log, state machine and leader. Use 1 to 64 letters, digits, dots, underscores and hyphens.
   *
   * @default the unnamed group, of which a transport can have one
   */
  readonly group?: string;
  /**
   * Followers that have had no contact with their leader for this long start an election. Must be
   * at least 4 heartbeats, and should be far longer than a round trip plus a disk write, and than
   * any pause of the leader's process.
   *
   * @default 1_000
   */
  readonly electionTimeoutMs?: number;
  /** Interval between the leader's heartbeats. @default 100 */
  readonly heartbeatMs?: number;
  /**
   * Maximum size of the entries in one message. Must be at least 1,024 less than the transport's
   * `maxMessageBytes`.
   *
   * @default 256 KiB
   */
  readonly maxAppendBytes?: number;
  /**
   * Maximum number of unacknowledged messages with entries, per follower.
   *
   * @default 256
   * @internal
   */
  readonly maxInflightMessages?: number;
  /**
   * Maximum size of unacknowledged entries, per follower. At most 128 MiB.
   *
   * @default 16 MiB
   * @internal
   */
  readonly maxInflightBytes?: number;
  /**
   * Maximum size of the leader's uncommitted proposals. Further proposals are rejected as
   * `overloaded`. At most 128 MiB.
   *
   * @default 64 MiB
   */
  readonly maxUncommittedBytes?: number;
  /**
   * Maximum size of a command. A larger one is rejected as `too-large`. At most 60 MiB, and at
   * least 1,024 less than the transport's `maxMessageBytes`.
   *
   * @default 8 MiB
   */
  readonly maxCommandBytes?: number;
  /**
   * A snapshot is taken after this many bytes of entries have been applied. This limits the log to
   * about twice this size, on disk and in memory.
   *
   * @default 64 MiB
   */
  readonly snapshotAfterBytes?: number;
  /**
   * Delays a snapshot until the applied entries also reach this percentage of the last snapshot's
   * size. A large state is then rewritten less often, and its log grows longer.
   *
   * @default 0
   */
  readonly snapshotAfterPercent?: number;
  /**
   * Spaces snapshots by their cost. A snapshot that is due waits for 50 times the duration of the
   * last one, but only until the applied entries reach this percentage of that snapshot's size.
   * This saves CPU time under heavy load, and a restart during that load replays more entries. Has
   * no effect at or below `snapshotAfterPercent`.
   *
   * @default 0
   */
  readonly maxSnapshotAfterPercent?: number;
  /**
   * Maximum size of the applied, persisted entries that stay in memory for lagging nodes. Older
   * entries are read from disk. While no node lags, about 64 KiB stay, and with Paxos the last
   * `window` entries. May be 0.
   *
   * @default 16 MiB
   */
  readonly maxLogBytesInMemory?: number;
  /** Number of entries retained before a snapshot, for followers that lag slightly. @default 10_000 */
  readonly catchUpEntries?: number;
  /**
   * Maximum size of the `catchUpEntries`. Four times as much is retained while a responsive
   * follower or a joining node is catching up, so that it can continue from its snapshot. Without
   * this option, that allowance is at least the size of the snapshot.
   *
   * @default `snapshotAfterBytes`
   */
  readonly catchUpBytes?: number;
  /**
   * Rate limit for all the snapshots that a node sends, which leaves disk and network capacity for
   * other work. Set it far above the write rate, or a follower never catches up.
   *
   * @default no limit
   */
  readonly maxSnapshotBytesPerSecond?: number;
  /** Limits on the sessions and results that are retained to deduplicate retries. */
  readonly sessions?: SessionOptions;
}

/** Options whose defaults are applied where they are used. */
type WithoutDefault =
  | "group"
  | "snapshotAfterPercent"
  | "maxSnapshotAfterPercent"
  | "catchUpBytes"
  | "maxLogBytesInMemory"
  | "maxSnapshotBytesPerSecond";

/** Node options after validation, with the defaults applied. */
export type ValidatedNodeOptions = Required<Omit<NodeOptions, WithoutDefault>> &
  Pick<NodeOptions, WithoutDefault>;

/** A group name becomes part of protocol names, so it is short and has no slash. */
const GROUP_NAME = /^[A-Za-z0-9._-]{1,64}$/;
/** The write-ahead log's record limit of 64 MiB, less space for headers. */
const LARGEST_COMMAND_BYTES = 60 * 1024 * 1024;
/** Half of the write-ahead log's queue limit, so that the node's limits are reached first. */
const LARGEST_PENDING_BYTES = 128 * 1024 * 1024;
/** Upper bound on the size of a message without its entries. */
const MESSAGE_OVERHEAD_BYTES = 1_024;

const POSITIVE_INTEGER = is.integer({ min: 1 });
const NON_NEGATIVE_INTEGER = is.integer({ min: 0 });

/** Rules for `NodeOptions`. An algorithm spreads them into the rules for its own options. */
export const NODE_OPTION_RULES: OptionRules<NodeOptions> = {
  group: {
    expected: '1 to 64 letters, digits, ".", "_" and "-"',
    accepts: (value) => typeof value === "string" && GROUP_NAME.test(value),
  },
  electionTimeoutMs: POSITIVE_INTEGER,
  heartbeatMs: POSITIVE_INTEGER,
  maxAppendBytes: POSITIVE_INTEGER,
  maxInflightMessages: POSITIVE_INTEGER,
  maxInflightBytes: is.integer({ min: 1, max: LARGEST_PENDING_BYTES }),
  maxUncommittedBytes: is.integer({ min: 1, max: LARGEST_PENDING_BYTES }),
  maxCommandBytes: is.integer({ min: 1, max: LARGEST_COMMAND_BYTES }),
  snapshotAfterBytes: POSITIVE_INTEGER,
  snapshotAfterPercent: NON_NEGATIVE_INTEGER,
  maxSnapshotAfterPercent: NON_NEGATIVE_INTEGER,
  maxLogBytesInMemory: NON_NEGATIVE_INTEGER,
  catchUpEntries: NON_NEGATIVE_INTEGER,
  catchUpBytes: NON_NEGATIVE_INTEGER,
  maxSnapshotBytesPerSecond: POSITIVE_INTEGER,
  sessions: is.options<SessionOptions>({
    sessionTtlMs: {
      expected: "a number greater than 0",
      accepts: (value) => typeof value === "number" && value > 0,
    },
    maxSessions: POSITIVE_INTEGER,
    maxResultsPerSession: POSITIVE_INTEGER,
  }),
};

export const DEFAULT_MAX_COMMAND_BYTES: number = 8 * 1024 * 1024;

const DEFAULTS: ValidatedNodeOptions = {
  electionTimeoutMs: 1_000,
  heartbeatMs: 100,
  maxAppendBytes: 256 * 1024,
  maxInflightMessages: 256,
  maxInflightBytes: 16 * 1024 * 1024,
  maxUncommittedBytes: 64 * 1024 * 1024,
  maxCommandBytes: DEFAULT_MAX_COMMAND_BYTES,
  snapshotAfterBytes: 64 * 1024 * 1024,
  catchUpEntries: 10_000,
  sessions: {},
};

/**
 * Validates the shared options, checks them against each other and the transport, and applies the
 * defaults. Other keys are ignored: the algorithm validates its own options and reports unknown
 * ones.
 *
 * @throws {ReplicationError} `invalid-option`.
 */
export function validatedNodeOptions(
  options: NodeOptions,
  transport: { readonly maxMessageBytes: number },
): ValidatedNodeOptions {
  const shared: NodeOptions = Object.fromEntries(
    Object.keys(NODE_OPTION_RULES).map((name) => [name, options[name as keyof NodeOptions]]),
  );
  const all = { ...DEFAULTS, ...validate.options("a node", shared, NODE_OPTION_RULES) };
  requireThat(
    all.electionTimeoutMs >= 4 * all.heartbeatMs,
    `electionTimeoutMs (${all.electionTimeoutMs}) must be at least 4 × heartbeatMs (${all.heartbeatMs})`,
  );
  for (const name of ["maxCommandBytes", "maxAppendBytes"] as const) {
    requireThat(
      all[name] + MESSAGE_OVERHEAD_BYTES <= transport.maxMessageBytes,
      `${name} (${all[name]}) must be at least ${MESSAGE_OVERHEAD_BYTES} less than the transport's ` +
        `maxMessageBytes (${transport.maxMessageBytes}); lower ${name} or raise maxMessageBytes`,
    );
  }
  return all;
}

/**
 * @throws {ReplicationError} `invalid-option`: if there are no voters or too many, or a name is
 * empty or repeated.
 */
export function requireVoters(voters: readonly string[], most: number): void {
  requireThat(
    voters.length >= 1 && voters.length <= most,
    `voters must be 1 to ${most} names, not ${voters.length}`,
  );
  requireThat(
    new Set(voters).size === voters.length && !voters.includes(""),
    `voter names must be unique and not empty: ${voters.join(", ")}`,
  );
}

/** @throws {ReplicationError} `invalid-option`. */
export function requireThat(holds: boolean, message: string): void {
  if (!holds) throw new ReplicationError("invalid-option", message);
}

/** Default timeout of every call that waits for the cluster. */
export const DEFAULT_TIMEOUT_MS = 5_000;
