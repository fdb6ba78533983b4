import { addToBag, type Bag } from "./bag.ts";
import type { Operator } from "./dataflow.ts";
import type { RowFunction } from "./row-functions.ts";
import { type Emit, keyOf, negativeCount, type Row, TIME, type Value, viewError } from "./rows.ts";
import type { StateSize } from "./state-size.ts";

export interface JoinDefinition {
  /** The column of the right side that must equal each column of the left side. */
  readonly on: Readonly<Record<string, string>>;
  /** True for a left join. A left row without a match is output as `build(left)`. */
  readonly keepsUnmatched: boolean;
  readonly build: RowFunction<Row>;
}

interface Side {
  readonly columns: readonly string[];
  /** By join key. No bag is empty. Rows with NULL in the key never match, and are not stored. */
  readonly rows: Map<unknown, Bag>;
  /** The first row that was stored: a sample for comparing the types of the two sides' keys. */
  first?: Row;
}

/**
 * Stores each change, and pairs it with the other side before the next one. The output is therefore
 * right even if one change reaches both sides, as in a self-join.
 */
export class Join implements Operator {
  readonly inputs: readonly Emit[] = [
    (row, weight, before) => this.#change(this.#left, row, weight, before),
    (row, weight, before) => this.#change(this.#right, row, weight, before),
  ];
  readonly #definition: JoinDefinition;
  readonly #emit: Emit;
  readonly #size: StateSize;
  readonly #left: Side;
  readonly #right: Side;

  constructor(definition: JoinDefinition, emit: Emit, size: StateSize) {
    this.#definition = definition;
    this.#emit = emit;
    this.#size = size;
    this.#left = { columns: Object.keys(definition.on), rows: new Map() };
    this.#right = { columns: Object.values(definition.on), rows: new Map() };
  }

  #change(side: Side, row: Row, weight: number, before: Row | undefined): void {
    if (before && joinKeyOf(row, side) !== joinKeyOf(before, side))
      this.#move(side, row, weight, before);
    else this.#add(side, row, weight, this.#emit, before);
  }

  /**
   * Handles an update that changes the join key, as an insert and a delete. The n-th added and the
   * n-th removed output row are emitted as one update if they have as many copies. They may be
   * equal, and the dataflow then drops the update instead of passing on two changes.
   */
  #move(side: Side, row: Row, weight: number, before: Row): void {
    const added: [Row, number][] = [];
    const removed: [Row, number][] = [];
    const hold: Emit = (pair, copies, old) => {
      if (old) this.#emit(pair, copies, old);
      else (copies > 0 ? added : removed).push([pair, copies]);
    };
    this.#add(side, row, weight, hold);
    this.#add(side, before, -weight, hold);
    let next = 0;
    for (const [pair, copies] of added)
      this.#emit(pair, copies, removed[next]?.[1] === -copies ? removed[next++]![0] : undefined);
    for (; next < removed.length; next++) this.#emit(...removed[next]!);
  }

  /** `before` must have the same key. */
  #add(side: Side, row: Row, weight: number, emit: Emit, before?: Row): void {
    if (side === this.#left) this.#addLeft(row, weight, emit, before);
    else this.#addRight(row, weight, emit, before);
  }

  #addLeft(row: Row, weight: number, emit: Emit, before?: Row): void {
    const { build, keepsUnmatched } = this.#definition;
    const key = joinKeyOf(row, this.#left);
    if (key !== undefined) this.#store(this.#left, key, row, weight);
    if (key !== undefined && before) this.#store(this.#left, key, before, -weight);
    const matches = this.#right.rows.get(key);
    if (matches) {
      for (const right of matches.values())
        emit(build(row, right.row), weight * right.weight, before && build(before, right.row));
    } else if (keepsUnmatched) emit(build(row), weight, before && build(before));
  }

  #addRight(row: Row, weight: number, emit: Emit, before?: Row): void {
    const { build, keepsUnmatched } = this.#definition;
    const key = joinKeyOf(row, this.#right);
    if (key === undefined) return;
    const addedKeys = this.#store(this.#right, key, row, weight);
    if (before) this.#store(this.#right, key, before, -weight);
    for (const left of this.#left.rows.get(key)?.values() ?? []) {
      const pair = build(left.row, row);
      if (!keepsUnmatched || addedKeys === 0) {
        emit(pair, left.weight * weight, before && build(left.row, before));
        continue;
      }
      // In a left join, the key has got its first right row or lost its last. One copy of the pair
      // replaces the unmatched row, or is replaced by it. Further copies are plain changes.
      if (addedKeys > 0) emit(pair, left.weight, build(left.row));
      else emit(build(left.row), left.weight, pair);
      if (weight !== addedKeys) emit(pair, left.weight * (weight - addedKeys));
    }
  }

  /** Returns 1 for the key's first row, -1 after its last, and otherwise 0. */
  #store(side: Side, key: unknown, row: Row, weight: number): number {
    if (!side.first) this.#checkTypes(side, row);
    const known = side.rows.get(key);
    const bag: Bag = known ?? new Map();
    if (addToBag(bag, row, weight, this.#size) < 0) throw negativeCount();
    if (!known) {
      this.#size.add(key);
      side.rows.set(key, bag);
      return 1;
    }
    if (bag.size > 0) return 0;
    this.#size.remove(key);
    side.rows.delete(key);
    return -1;
  }

  #checkTypes(side: Side, first: Row): void {
    side.first = first;
    if (!this.#left.first || !this.#right.first) return;
    for (const [left, right] of Object.entries(this.#definition.on)) {
      if (areComparable(this.#left.first[left]!, this.#right.first[right]!)) continue;
      throw viewError(
        `cannot join ${left} with ${right}, which has another type. Convert one in select`,
      );
    }
  }
}

/** Returns undefined if a column is NULL, which equals nothing. */
function joinKeyOf(row: Row, { columns }: Side): unknown {
  for (const column of columns) if (row[column] === null) return undefined;
  return keyOf(row, columns);
}

/**
 * Whether two non-NULL values are of one kind: numbers, booleans or strings. Two times must also be
 * both dates, both timestamps or both with a time zone, because their text is compared. An infinity
 * fits all three.
 */
function areComparable(left: Value, right: Value): boolean {
  if (typeof left !== "string" || typeof right !== "string")
    return ["string", "boolean"].every(
      (type) => (typeof left === type) === (typeof right === type),
    );
  const [a, b] = [left, right].map((text) => (text.endsWith("infinity") ? null : TIME.exec(text)));
  return !a || !b || (!a[1] === !b[1] && a[2] === b[2]);
}
