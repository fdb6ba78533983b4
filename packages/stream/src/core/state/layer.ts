import { messageOf } from "@quorate/runtime/options/internal";
import { StreamError } from "../../base/stream-error.ts";

/**
 * Serializes state for checkpoints. Neither method's result may share memory with its argument,
 * because processing continues to modify the state.
 */
export interface StateCodec {
  encode(value: unknown): Uint8Array;
  decode(bytes: Uint8Array): unknown;
  /**
   * Returns a reason if `value` can be encoded but would not be restored correctly. The checkpoint
   * then fails with that reason. Without this method, all values are accepted.
   */
  unfit?(value: unknown): string | undefined;
}

/**
 * Encodes a value for a checkpoint. `what` describes the value for the error message.
 *
 * @throws {StreamError} `state-failed`
 */
export function encodeState(codec: StateCodec, value: unknown, what: () => string): Uint8Array {
  let reason: string | undefined;
  let cause: unknown;
  try {
    reason = codec.unfit?.(value);
    if (reason === undefined) return codec.encode(value);
    cause = new StreamError("invalid-record", reason);
  } catch (error) {
    cause = error;
    reason = messageOf(error);
  }
  throw new StreamError("state-failed", `${what()} cannot be encoded: ${reason}`, { cause });
}

/**
 * One checkpoint's increment to an operator's state: the rows that changed since the previous
 * checkpoint. The full state is the sequence of layers, oldest first, in which a later row replaces
 * an earlier one with the same key.
 */
export interface OperatorLayer {
  /** Encoded rows by key group, which is the unit in which state moves between subtasks. */
  readonly groups: ReadonlyMap<number, Uint8Array>;
  /** The unkeyed state of each subtask, in subtask order. Every layer contains it in full. */
  readonly own: readonly Uint8Array[];
  /** The rows as entries of a changelog. They replace `groups` in a job that `isLogged`. */
  readonly changes?: readonly Change[];
}

/** A changelog entry. The last entry for a key wins, and a null value deletes the key. */
export interface Change {
  readonly key: string;
  readonly value: Uint8Array | null;
}

/** Estimated sizes that decide how a row with collections is stored. */
export interface SplitLimits {
  /** A row whose collections and timers are larger than this is split into a head and parts. */
  readonly wholeBytes: number;
  /** A part ends with the entry that brings it to this size. */
  readonly partBytes: number;
}

export const SPLIT_LIMITS: SplitLimits = { wholeBytes: 16_384, partBytes: 192 };

/**
 * Raises `wholeBytes`, by default to 384 KiB, so that a row is split only as it nears the size
 * limit of a changelog message. It is meant for overlapping windows, whose parts would store a
 * record once for each window.
 */
export function nearMessageSize(limits: SplitLimits): SplitLimits {
  return { ...limits, wholeBytes: 24 * limits.wholeBytes };
}

/** Limits on the work of one encoding step, called a piece. */
export interface PieceLimits {
  /** Maximum number of rows in a piece. */
  readonly rows: number;
  /** If at most this many rows changed, up to 1 MB of them is encoded at the barrier. */
  readonly atOnceRows: number;
  /** @default SPLIT_LIMITS */
  readonly split?: SplitLimits;
}

/**
 * Encodes a layer, yielding between pieces so that other work can run. The first piece is
 * encoded at the barrier.
 */
export type LayerPieces = Generator<undefined, OperatorLayer>;

/** One checkpoint of a pipeline: a layer for each stateful operator, by operator ID. */
export interface CheckpointLayer {
  readonly id: number;
  readonly operators: ReadonlyMap<string, OperatorLayer>;
}

/** Bytes that are loaded or computed on demand. */
export interface StoredBytes {
  /** The length in bytes, if it is known before reading. */
  readonly length?: number;
  /** @throws {StreamError} `state-failed` if the bytes are corrupt */
  read(): Promise<Uint8Array>;
}

/** An operator's layer as a checkpoint store returns it. */
export interface StoredOperatorLayer {
  /** Rows by key group. A missing or empty entry means that the group has no rows. */
  readonly groups: ReadonlyMap<number, Uint8Array | StoredBytes>;
  readonly own: readonly Uint8Array[];
  /** A changelog that replaces `groups` when the rows should not all be loaded into memory. */
  readonly log?: RowLog;
}

/**
 * The changelog of an operator's rows. Each `read` returns the next part, which `changesIn`
 * decodes. The last change of a key wins.
 */
export interface RowLog extends StoredBytes {
  /**
   * Called once, before the first read. Returns true if state that is current up to `position`
   * needs only the later changes. The log may still start earlier, but never skips a change.
   */
  follows(position: string | undefined): boolean;
  readonly isAtEnd: boolean;
  /** The position of the end of the log. */
  readonly position: string;
}

/** A `CheckpointLayer` whose rows need not be in memory. */
export interface StoredLayer {
  readonly id: number;
  readonly operators: ReadonlyMap<string, StoredOperatorLayer>;
}

export const NO_GROUPS: ReadonlyMap<number, Uint8Array> = new Map();
