import { is, type OptionRules, required } from "@quorate/runtime/options/internal";
import { requireNodes } from "../core/quorum/quorum-system.ts";
import { NODE_RULES, POSITIVE_INTEGER, requireConsistent } from "../node-options.ts";
import { validate } from "../paxos-error.ts";

/** Options for `createRegisterNode`. */
export interface RegisterOptions {
  /**
   * The initial acceptors, at most 31 and the same on all nodes. Every operation needs a majority
   * of them. Use `changeMembers` to change them later. A node that is not a member still serves
   * operations.
   */
  readonly members: readonly string[];
  /** Data directory. Each node needs its own; it is created if missing. */
  readonly directory: string;
  /**
   * How to treat an empty directory. A node that lost its data could break earlier promises, so it
   * votes only after `changeMembers` adds it.
   *
   * - Not set: the node votes once all other acceptors confirm that it never had data.
   * - `true`: a quorum without objection is enough, so a new cluster can start with nodes missing.
   * - `false`: the node has lost its data.
   */
  readonly bootstrap?: boolean;
  /**
   * Distinguishes registers that share a transport: 1 to 64 letters, digits, dots, underscores and
   * hyphens.
   *
   * @default "register"
   */
  readonly name?: string;
  /** Timeout of an operation that does not set its own, in ms. @default 5_000 */
  readonly timeoutMs?: number;
  /**
   * Time that `stop` gives operations in flight to finish, in ms. The default is 0 if a `clock` is
   * injected, because a virtual clock might never reach the deadline.
   *
   * @default 1_000
   */
  readonly drainTimeoutMs?: number;
  /**
   * Initial delay before an unanswered message is resent, in ms. It then doubles. Large values and
   * bursts are resent only after probes show that they are no longer queued.
   *
   * @default 200
   */
  readonly retransmitMs?: number;
  /** Upper bound of the random backoff after the second rejected ballot, in ms. @default 5 */
  readonly minBackoffMs?: number;
  /**
   * Upper bound of the backoff after many rejections, in ms. Set it far above the time of two round
   * trips and two disk writes.
   *
   * @default 1_000
   */
  readonly maxBackoffMs?: number;
  /**
   * Delay before a deleted key is garbage-collected on all members, in ms.
   *
   * @default 1_000
   * @internal
   */
  readonly collectAfterMs?: number;
  /**
   * Maximum size of a key in UTF-8, at most 4,096. A longer key throws `invalid-option`.
   *
   * @default 1_024
   */
  readonly maxKeyBytes?: number;
  /**
   * Maximum size of a value. At most 60 MiB, and at least 8 KiB below the transport's
   * `maxMessageBytes`.
   *
   * @default 64 KiB
   */
  readonly maxValueBytes?: number;
  /** Maximum number of operations in flight or queued. More are `overloaded`. @default 10_000 */
  readonly maxOperations?: number;
  /**
   * Maximum number of bytes that wait for this node's disk, at most 128 MiB. At the limit, the node
   * rejects writes as `overloaded` and drops incoming frames, which their senders retry with
   * backoff.
   *
   * @default 64 MiB
   */
  readonly maxPendingBytes?: number;
  /**
   * Maximum number of keys with a cached promise, whose next write takes one round trip. A value of
   * 1 is too small to be useful.
   *
   * @default 100_000
   * @internal
   */
  readonly maxPromisedKeys?: number;
  /**
   * Maximum total size of the values cached with those promises. A value larger than half of it is
   * not cached.
   *
   * @default 32 MiB
   * @internal
   */
  readonly maxPromisedBytes?: number;
  /** Memory for the states of recently used keys. Others are read from disk. @default 64 MiB */
  readonly cacheBytes?: number;
}

export type ValidatedRegisterOptions = Required<Omit<RegisterOptions, "bootstrap">> &
  Pick<RegisterOptions, "bootstrap">;

const MIB = 1024 * 1024;
/** Upper bound on a message's size without its value: a key, three ballots and the marks. */
const MESSAGE_OVERHEAD_BYTES = 8 * 1024;
const MAX_KEY_BYTES = 4_096;
/** Half of the write-ahead log's own limit, so that this one is reached first. */
const MAX_PENDING_BYTES = 128 * MIB;

const RULES: OptionRules<RegisterOptions> = {
  members: required(is.arrayOf(is.string)),
  ...NODE_RULES,
  timeoutMs: POSITIVE_INTEGER,
  drainTimeoutMs: is.integer({ min: 0 }),
  collectAfterMs: POSITIVE_INTEGER,
  maxKeyBytes: is.integer({ min: 1, max: MAX_KEY_BYTES }),
  maxOperations: POSITIVE_INTEGER,
  maxPendingBytes: is.integer({ min: 1, max: MAX_PENDING_BYTES }),
  maxPromisedKeys: POSITIVE_INTEGER,
  maxPromisedBytes: POSITIVE_INTEGER,
  cacheBytes: POSITIVE_INTEGER,
};

/** Validates the options and applies the defaults. */
export function resolveRegisterOptions(
  options: RegisterOptions,
  transport: { readonly maxMessageBytes: number },
  hasSystemClock: boolean,
): ValidatedRegisterOptions {
  const all = {
    name: "register",
    timeoutMs: 5_000,
    drainTimeoutMs: hasSystemClock ? 1_000 : 0,
    retransmitMs: 200,
    minBackoffMs: 5,
    maxBackoffMs: 1_000,
    collectAfterMs: 1_000,
    maxKeyBytes: 1_024,
    maxValueBytes: 64 * 1024,
    maxOperations: 10_000,
    maxPendingBytes: 64 * MIB,
    maxPromisedKeys: 100_000,
    maxPromisedBytes: 32 * MIB,
    cacheBytes: 64 * MIB,
    ...validate.options("createRegisterNode", options, RULES),
  };
  requireNodes(all.members, "members");
  requireConsistent(all, transport.maxMessageBytes - MESSAGE_OVERHEAD_BYTES);
  return { ...all, members: [...all.members] };
}
