import { is, type OptionRules, required, type Rule } from "@quorate/runtime/options/internal";
import { validate } from "../../base/stream-error.ts";
import type { CoProcessFactory } from "../operators/co-process.ts";
import { deepCopy } from "../operators/deep-copy.ts";
import type { ProcessFactory } from "../operators/process.ts";
import type { Key } from "../state/key-groups.ts";
import type { OperatorStates } from "../state/states.ts";
import type { TableState } from "../state/table-state.ts";

/** Describes a side of `tableJoin` whose records insert, replace and delete the rows of a table. */
export interface TableRows<T, Id extends Key = Key> {
  /** Returns the row's primary key. A record replaces the row with its ID, under any join key. */
  readonly idOf: (record: T) => Id;
  /**
   * Whether the record deletes its row. Such a record needs no join key.
   *
   * @default no record does
   */
  readonly isDeleted?: (record: T) => boolean;
  /**
   * Whether the record deletes all rows of this side, as SQL's `TRUNCATE` does. No other function
   * of the join is called with such a record, so it needs neither an ID nor a join key.
   *
   * @default no record does
   */
  readonly isTruncated?: (record: T) => boolean;
}

/** A change of one row in the result of a `tableJoin` with row IDs. */
export interface TableJoinChange<Out, LeftId extends Key = Key, RightId extends Key = Key> {
  readonly leftId: LeftId;
  readonly rightId: RightId;
  /** The previous result for these IDs, or `undefined` if the row is new. */
  readonly before: Out | undefined;
  /** The current result, or `undefined` if the row is gone. */
  readonly after: Out | undefined;
}

export interface RowJoinOptions<Left, Right> {
  readonly left: TableRows<Left>;
  readonly right: TableRows<Right>;
  readonly skipUnchanged?: boolean;
}

/** Whether a row or result equals the one that it replaces. */
type Comparison = (one: unknown, other: unknown) => boolean;

/** Puts a row under a join key. Without `row`, it removes the row from that key. */
export interface RowUpdate<T> {
  readonly key: Key;
  readonly id: Key;
  readonly row?: T;
}

/** The result of a pair under one join key, or `undefined` if it has none. */
export interface PairUpdate<Out> {
  readonly key: Key;
  readonly leftId: Key;
  readonly rightId: Key;
  readonly result: Out | undefined;
}

interface StoredRow<T> {
  readonly row: T;
  readonly timestampMs: number;
}

const UNSUPPORTED: Rule = { expected: "omitted in a join with idOf", accepts: () => false };
const SIDE = is.options<TableRows<never> & { keep?: unknown; ttl?: unknown }>({
  idOf: required(is.function),
  isDeleted: is.function,
  isTruncated: is.function,
  keep: UNSUPPORTED,
  ttl: UNSUPPORTED,
});
const RULES: OptionRules<RowJoinOptions<never, never>> = {
  left: required(SIDE),
  right: required(SIDE),
  skipUnchanged: is.boolean,
};

/** Returns `undefined` if no side describes rows. @throws {StreamError} `invalid-option` */
export function rowJoinOptions<Left, Right>(
  options: object,
): RowJoinOptions<Left, Right> | undefined {
  const { left, right } = Object(options) as Partial<RowJoinOptions<Left, Right>>;
  if (![left, right].some((side) => side?.idOf ?? side?.isDeleted ?? side?.isTruncated))
    return undefined;
  validate.options("tableJoin", options as RowJoinOptions<never, never>, RULES);
  return options as RowJoinOptions<Left, Right>;
}

/**
 * The second of the three stages of a `tableJoin` with row IDs, between `RowRouting` and
 * `orderResults`. It is keyed by join key, and pairs each update with the rows of the other side.
 *
 * A pair for which `join` throws has no result, so that its earlier one does not remain. The error
 * is thrown after the other pairs are emitted.
 */
export function pairRows<Left, Right, Out>(
  join: (left: Left, right: Right) => Out,
  isUnchanged: Comparison | undefined,
): CoProcessFactory<Key, RowUpdate<Left>, RowUpdate<Right>, PairUpdate<Out>> {
  return (context) => {
    const state = context.state as OperatorStates;
    const lefts = state.table<StoredRow<Left>>("left rows");
    const rights = state.table<StoredRow<Right>>("right rows");
    const handler = <Own, Other>(
      side: "left" | "right",
      own: TableState<StoredRow<Own>>,
      others: TableState<StoredRow<Other>>,
      resultOf: (own: Own, other: Other) => Out,
    ) => {
      return ({ key, id, row }: RowUpdate<Own>, timestampMs: number): void => {
        if (row !== undefined && isUnchanged?.(row, own.get(id)?.row)) {
          return own.set(id, { row, timestampMs });
        }
        let failure: { readonly error: unknown } | undefined;
        others.forEach((other, otherId) => {
          let result: Out | undefined;
          try {
            if (row !== undefined) result = resultOf(row, other.row);
          } catch (error) {
            failure ??= { error };
          }
          const [leftId, rightId] = side === "left" ? [id, otherId] : [otherId, id];
          context.emit({ key, leftId, rightId, result }, Math.max(timestampMs, other.timestampMs));
        });
        // Store the row last. `join` may modify it, and the scan of `others` may evict stored state
        // to disk, where such a modification would be missing.
        if (row === undefined) own.delete(id);
        else own.set(id, { row, timestampMs });
        if (failure) throw failure.error;
      };
    };
    return {
      onLeft: handler("left", lefts, rights, join),
      onRight: handler("right", rights, lefts, (right, left) => join(left, right)),
    };
  };
}

/**
 * The last stage, keyed by left ID. When a row moves, the results of its new join key can overtake
 * the deletions from its old one, which come from another thread or task. This stage therefore
 * emits the results of one join key at a time. Those of others wait until that key has none left.
 */
export function orderResults<Out>(
  isUnchanged: Comparison | undefined,
): ProcessFactory<Key, PairUpdate<Out>, TableJoinChange<Out>> {
  return (context) => {
    const currentKey = context.state.value<Key>("join key");
    const results = (context.state as OperatorStates).table<Out>("results");
    const waiting = context.state.map<Key, Map<Key, StoredRow<Out>>>("waiting results");
    const publish = (rightId: Key, after: Out | undefined, timestampMs: number): void => {
      const before = results.get(rightId);
      if (before === undefined && after === undefined) return;
      if (isUnchanged?.(before, after)) return;
      if (after === undefined) results.delete(rightId);
      else results.set(rightId, after);
      context.emit({ leftId: context.key, rightId, before, after: deepCopy(after) }, timestampMs);
    };
    const postpone = ({ key, rightId, result }: PairUpdate<Out>, timestampMs: number): void => {
      const ofKey = waiting.get(key) ?? new Map<Key, StoredRow<Out>>();
      if (result === undefined) ofKey.delete(rightId);
      else ofKey.set(rightId, { row: result, timestampMs });
      if (ofKey.size > 0) waiting.set(key, ofKey);
      else waiting.delete(key);
    };
    return {
      onRecord(update, timestampMs) {
        if (update.key !== (currentKey.get() ?? update.key)) return postpone(update, timestampMs);
        publish(update.rightId, update.result, timestampMs);
        if (!results.isEmpty) return currentKey.set(update.key);
        const [next] = waiting.entries();
        if (!next) return currentKey.clear();
        const [key, ofKey] = next;
        waiting.delete(key);
        currentKey.set(key);
        for (const [rightId, result] of ofKey) {
          publish(rightId, result.row, Math.max(timestampMs, result.timestampMs));
        }
      },
    };
  };
}
