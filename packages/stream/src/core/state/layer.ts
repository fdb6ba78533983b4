import { messageOf } from "@quorate/runtime/options";
import { StreamError } from "../../stream-error.ts";

/** Turns state into bytes at a barrier, so that what runs on cannot change what was kept. */
export interface StateCodec {
  encode(value: unknown): Uint8Array;
  decode(bytes: Uint8Array): unknown;
  /**
   * What of a value could be encoded, and would not come back: state that has it is refused. @default
   * nothing
   */
  unfit?(value: unknown): string | undefined;
}

/**
 * Encodes what the next run is to go on with.
 *
 * @throws {StreamError} `state-failed`: `what` names the value
 */
export function encodeState(codec: StateCodec, value: unknown, what: () => string): Uint8Array {
  let reason: string | undefined;
  let cause: unknown;
  try {
    reason = codec.unfit?.(value);
    if (reason === undefined) return codec.encode(value);
  } catch (error) {
    cause = error;
    reason = messageOf(error);
  }
  throw new StreamError("state-failed", `${what()} cannot be encoded: ${reason}`, { cause });
}

/**
 * What one checkpoint adds to an operator's state: rows that changed since the checkpoint before, by
 * key group. A state is its layers, oldest first; a later row replaces an earlier one of its key.
 */
export interface OperatorLayer {
  /** Encoded rows (`rowsOfGroup`) by key group: the unit in which state moves to another subtask. */
  readonly groups: ReadonlyMap<number, Uint8Array>;
  /** What belongs to no key, whole in each layer: of each subtask that there was, in their order. */
  readonly own: readonly Uint8Array[];
}

/** How much is encoded at a time. */
export interface PieceLimits {
  /** Most rows of a piece. */
  readonly rows: number;
  /** Most changed rows of a layer of which up to 1 MB is one piece, made at the barrier. */
  readonly atOnceRows: number;
}

/** Makes a layer piece by piece, for others to have their turn between two; the first at the barrier. */
export type LayerPieces = Generator<undefined, OperatorLayer>;

/** One checkpoint of a pipeline: a layer for each operator that has state, by operator id. */
export interface CheckpointLayer {
  readonly id: number;
  readonly operators: ReadonlyMap<string, OperatorLayer>;
}

/** Bytes that are read when they are needed: elsewhere, or made of others. */
export interface StoredBytes {
  /** If it is known before. */
  readonly length?: number;
  /** @throws {StreamError} `state-failed` if they are damaged */
  read(): Promise<Uint8Array>;
}

/** An operator's layer as a store has it. */
export interface StoredOperatorLayer {
  /** None means no rows, as empty bytes do. */
  readonly groups: ReadonlyMap<number, Uint8Array | StoredBytes>;
  readonly own: readonly Uint8Array[];
  /** Where all rows are instead, if they are not to be in memory. */
  readonly log?: RowLog;
}

/** The changes of an operator's rows, read in parts (`changesIn`): the last one of a key counts. */
export interface RowLog extends StoredBytes {
  /**
   * Called once, before anything is read: whether rows that are at a position need only what follows it.
   * Changes from before may come all the same, with all that followed them.
   */
  follows(position: string | undefined): boolean;
  readonly isAtEnd: boolean;
  /** Of its end. */
  readonly position: string;
}

/** A `CheckpointLayer` whose rows need not be in memory. */
export interface StoredLayer {
  readonly id: number;
  readonly operators: ReadonlyMap<string, StoredOperatorLayer>;
}

export const NO_GROUPS: ReadonlyMap<number, Uint8Array> = new Map();
