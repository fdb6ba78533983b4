import { describeValue, is, type OptionRules } from "@quorate/runtime/options/internal";
import { ConsistentHashingError } from "../consistent-hashing-error.ts";
import { bytesOfKey, keyBytes } from "../key.ts";
import { checkedName } from "../node.ts";
import { validate } from "../validate.ts";
import { compareKeys, type KeyRange } from "./key-range.ts";
import { type Position, RangeList } from "./range-list.ts";
import { checkedRanges, type RangeMapState, stateOf } from "./range-map-state.ts";

/** Maximum number of ranges in a map. */
const MAX_RANGES = 2 ** 20;

/** A key, ordered as unsigned bytes. A string is encoded as UTF-8, so it sorts by code point. */
export type RangeKey = string | Uint8Array;

/** Makes a change conditional, like compare-and-set. */
export interface EpochOptions {
  /** The expected epoch. If the range has a different one, the call throws `stale-epoch`. */
  readonly epoch?: number;
}

/** A `KeyRange` is a valid `EpochOptions`, so its other keys cause no warning. */
const EPOCH_RULES: OptionRules<Partial<KeyRange>> = {
  start: is.anything,
  end: is.anything,
  node: is.anything,
  epoch: is.integer(),
};

/**
 * Divides the key space into half-open ranges and assigns each to a node. Every key is in exactly
 * one range. A lookup takes O(log ranges), and `locate` does not allocate. A call that throws
 * leaves the map unchanged.
 */
export interface RangeMap extends Iterable<KeyRange> {
  /** The number of ranges, from 1 to 1,048,576. */
  readonly size: number;
  /**
   * Returns the name of the node that owns `key`.
   *
   * @throws {ConsistentHashingError} `invalid-key`
   */
  locate(key: RangeKey): string;
  /**
   * Returns the range that contains `key`.
   *
   * @throws {ConsistentHashingError} `invalid-key`
   */
  rangeOf(key: RangeKey): KeyRange;
  /**
   * Iterates in order over the ranges that overlap the keys from `from` (inclusive) to `to`
   * (exclusive). Both default to unbounded. If the map changes during the scan, the scan continues
   * from its current key and sees the change.
   *
   * @throws {ConsistentHashingError} `invalid-key`
   */
  scan(from?: RangeKey, to?: RangeKey): IterableIterator<KeyRange>;
  /**
   * Splits the range that contains `at`, so that `at` is the first key of the second half. Both
   * halves get the next epoch.
   *
   * @throws {ConsistentHashingError} `invalid-option` if a range already starts at `at`;
   * `stale-epoch`, `full`, `invalid-key`
   */
  split(at: RangeKey, options?: EpochOptions): readonly [KeyRange, KeyRange];
  /**
   * Merges the range that ends at `at` with the range that starts there. `options.epoch` is
   * compared with the greater of their epochs, and the merged range gets that epoch plus one.
   *
   * @throws {ConsistentHashingError} `no-boundary`, `different-nodes`, `stale-epoch`, `invalid-key`
   */
  merge(at: RangeKey, options?: EpochOptions): KeyRange;
  /**
   * Assigns the range that contains `key` to `node`. Increments its epoch, even if the owner stays
   * the same.
   *
   * @throws {ConsistentHashingError} `invalid-node`, `stale-epoch`, `invalid-key`
   */
  move(key: RangeKey, node: string, options?: EpochOptions): KeyRange;
  /** Returns a node's ranges in order. Scans all ranges. */
  rangesOf(node: string): KeyRange[];
  toJSON(): RangeMapState;
}

/**
 * Creates a map with a single range that assigns every key to `node`.
 *
 * @throws {ConsistentHashingError} `invalid-node`
 */
export function createRangeMap(node: string): RangeMap {
  const name = checkedName(node);
  return new ListedRangeMap([{ start: new Uint8Array(), end: undefined, node: name, epoch: 1 }]);
}

/**
 * Restores a range map from the result of `toJSON`.
 *
 * @throws {ConsistentHashingError} `invalid-state`
 */
export function rangeMapFromJSON(state: RangeMapState): RangeMap {
  return new ListedRangeMap(checkedRanges(state, MAX_RANGES));
}

class ListedRangeMap implements RangeMap {
  readonly #list: RangeList;
  #version = 0;

  constructor(ranges: readonly KeyRange[]) {
    this.#list = new RangeList(ranges);
  }

  get size(): number {
    return this.#list.size;
  }

  locate(key: RangeKey): string {
    const length = rangeKeyBytes(key);
    return this.#list.find(bytesOfKey, length).node;
  }

  rangeOf(key: RangeKey): KeyRange {
    const length = rangeKeyBytes(key);
    return this.#list.find(bytesOfKey, length);
  }

  scan(from: RangeKey = "", to?: RangeKey): IterableIterator<KeyRange> {
    return this.#scan(copyKey(from), to === undefined ? undefined : copyKey(to));
  }

  *#scan(from: Uint8Array, end: Uint8Array | undefined): IterableIterator<KeyRange> {
    let key = from;
    if (end !== undefined && compareKeys(key, key.length, end) >= 0) return;
    let position: Position | undefined = this.#list.positionOf(key, key.length);
    let version = this.#version;
    while (position !== undefined) {
      const range = this.#list.at(position);
      if (end !== undefined && compareKeys(end, end.length, range.start) <= 0) return;
      yield range;
      if (range.end === undefined) return;
      key = range.end;
      position =
        version === this.#version
          ? this.#list.next(position)
          : this.#list.positionOf(key, key.length);
      version = this.#version;
    }
  }

  [Symbol.iterator](): IterableIterator<KeyRange> {
    return this.scan();
  }

  split(at: RangeKey, options?: EpochOptions): readonly [KeyRange, KeyRange] {
    const epoch = expectedEpoch("split", options);
    const key = copyKey(at);
    const position = this.#list.positionOf(key, key.length);
    const range = this.#list.at(position);
    checkEpoch(range.epoch, epoch);
    if (compareKeys(key, key.length, range.start) === 0) {
      throw new ConsistentHashingError(
        "invalid-option",
        "cannot split: a range already starts at this key",
      );
    }
    if (this.size >= MAX_RANGES) {
      throw new ConsistentHashingError("full", `a range map can have at most ${MAX_RANGES} ranges`);
    }
    const next = { node: range.node, epoch: range.epoch + 1 };
    const left: KeyRange = { start: range.start, end: key, ...next };
    const right: KeyRange = { start: key, end: range.end, ...next };
    this.#list.replace(position, left);
    this.#list.insertAfter(position, right);
    this.#version++;
    return [left, right];
  }

  merge(at: RangeKey, options?: EpochOptions): KeyRange {
    const epoch = expectedEpoch("merge", options);
    const key = copyKey(at);
    const position = this.#list.positionOf(key, key.length);
    const right = this.#list.at(position);
    if (key.length === 0 || compareKeys(key, key.length, right.start) !== 0) {
      throw new ConsistentHashingError(
        "no-boundary",
        "cannot merge: this key is not the boundary between two ranges",
      );
    }
    const before = this.#positionBefore(position);
    const left = this.#list.at(before);
    const greater = Math.max(left.epoch, right.epoch);
    checkEpoch(greater, epoch);
    if (left.node !== right.node) {
      throw new ConsistentHashingError(
        "different-nodes",
        `cannot merge ranges of the different nodes ${describeValue(left.node)} ` +
          `and ${describeValue(right.node)}; move one of them first`,
      );
    }
    const merged: KeyRange = {
      start: left.start,
      end: right.end,
      node: left.node,
      epoch: greater + 1,
    };
    this.#list.replace(before, merged);
    this.#list.remove(position);
    this.#version++;
    return merged;
  }

  move(key: RangeKey, node: string, options?: EpochOptions): KeyRange {
    const epoch = expectedEpoch("move", options);
    const name = checkedName(node);
    const length = rangeKeyBytes(key);
    const position = this.#list.positionOf(bytesOfKey, length);
    const range = this.#list.at(position);
    checkEpoch(range.epoch, epoch);
    const moved: KeyRange = { ...range, node: name, epoch: range.epoch + 1 };
    this.#list.replace(position, moved);
    this.#version++;
    return moved;
  }

  rangesOf(node: string): KeyRange[] {
    return Array.from(this.scan()).filter((range) => range.node === node);
  }

  toJSON(): RangeMapState {
    return stateOf(this);
  }

  #positionBefore({ leaf, index }: Position): Position {
    return index > 0 ? { leaf, index: index - 1 } : this.#list.lastOf(leaf - 1);
  }
}

/** Encodes `key` into `bytesOfKey`. Rejects integers, whose bytes do not sort in numeric order. */
function rangeKeyBytes(key: RangeKey): number {
  if (typeof key === "string" || key instanceof Uint8Array || is.bytes.accepts(key))
    return keyBytes(key);
  throw new ConsistentHashingError(
    "invalid-key",
    `a range key must be a string or a Uint8Array, not ${describeValue(key)}`,
  );
}

function copyKey(key: RangeKey): Uint8Array {
  const length = rangeKeyBytes(key);
  // `Buffer.prototype.slice` would return a view of the caller's memory.
  return new Uint8Array(bytesOfKey.subarray(0, length));
}

function expectedEpoch(method: string, options: EpochOptions | undefined): number | undefined {
  return options === undefined ? undefined : validate.options(method, options, EPOCH_RULES).epoch;
}

function checkEpoch(actual: number, expected: number | undefined): void {
  if (expected === undefined || expected === actual) return;
  throw new ConsistentHashingError(
    "stale-epoch",
    `the range has epoch ${actual}, not ${expected}; read the range again and retry`,
  );
}
