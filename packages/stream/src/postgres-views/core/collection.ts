import { type Accumulator, isLess } from "./accumulators.ts";
import { addToBag, type Bag } from "./bag.ts";
import { Decimal } from "./decimal.ts";
import { CastOpaque, JsonText, Opaque } from "./opaque.ts";
import {
  comparable,
  isList,
  negativeCount,
  outlineOf,
  type Row,
  TIME,
  type Value,
  valueAt,
  viewError,
} from "./rows.ts";
import type { StateSize } from "./state-size.ts";

/** Each converts a value as `to_jsonb(value::type)` does, or returns undefined if it does not fit. */
export const FIELD_TYPES: Readonly<Record<string, (value: Value) => Value | undefined>> = {
  numeric: (value) =>
    typeof value === "bigint" || value instanceof Decimal || Number.isSafeInteger(value)
      ? value
      : undefined,
  float8: (value) => (typeof value === "number" ? value : undefined),
  boolean: (value) => (typeof value === "boolean" ? value : undefined),
  text(value) {
    if (value instanceof CastOpaque) return value.cast();
    return typeof value === "string" || value instanceof Opaque ? String(value) : undefined;
  },
  date: (value) => (isTime(value) && !value.includes(":") ? value : undefined),
  timestamp: (value) =>
    isTime(value) && /:|infinity/.test(value)
      ? value.replace(" ", "T").replace("+00", "+00:00")
      : undefined,
  jsonb(value) {
    if (isList(value)) return value;
    try {
      JSON.parse(String(value));
      return new JsonText(String(value));
    } catch {
      return undefined;
    }
  },
};

export interface SortKey {
  readonly column: string;
  readonly isBytewise: boolean;
  readonly isDescending: boolean;
  readonly hasNullsFirst: boolean;
}

export interface CollectionDefinition {
  readonly fields: readonly (readonly [column: string, type: string])[];
  readonly order: readonly SortKey[];
  readonly maxRows: number;
}

/**
 * Accumulates the rows of one group for `collect`, as a multiset that is sorted when the result is
 * read. An entry holds its sort keys under "0", "1" and so on, and the collected fields under
 * `list`, as a list of one row. Its weight is the number of equal rows.
 */
export class Collection implements Accumulator {
  readonly #definition: CollectionDefinition;
  readonly #size: StateSize;
  readonly #entries: Bag = new Map();
  #count = 0;

  constructor(definition: CollectionDefinition, size: StateSize) {
    this.#definition = definition;
    this.#size = size;
  }

  add(_: Value, weight: number, row: Row): void {
    const { fields, order } = this.#definition;
    const collected = Object.fromEntries(
      fields.map(([column, type]) => [column, fieldOf(row, column, type)]),
    );
    const entry: Record<string, Value> = { list: [Object.freeze(collected)] };
    for (const [at, key] of order.entries()) entry[at] = sortValueOf(row, key);
    if (addToBag(this.#entries, entry, weight, this.#size) < 0) throw negativeCount();
    this.#count += weight;
  }

  /** The limit applies here, because a group can be larger for a moment inside a transaction. */
  result(group: () => string): Value {
    const { order, maxRows } = this.#definition;
    if (this.#count === 0) return null;
    if (this.#count > maxRows) {
      throw viewError(
        `cannot collect the ${this.#count} rows of the group ${group()}, which exceed maxRows ` +
          `(${maxRows}). Raise that option of collect, filter the rows, or group by more columns`,
      );
    }
    const sorted = [...this.#entries].toSorted(([leftId, left], [rightId, right]) => {
      for (let at = 0; at < order.length; at++) {
        const sign = compare(left.row[at]!, right.row[at]!, order[at]!);
        if (sign !== 0) return sign;
      }
      // Ties are broken by the IDs of the entries, so the order of arrival does not matter.
      return leftId < rightId ? -1 : 1;
    });
    const rows: Row[] = [];
    for (const [, { row, weight }] of sorted)
      for (let left = weight; left > 0; left--) rows.push(...(row["list"] as Row[]));
    return Object.freeze(rows);
  }
}

function isTime(value: Value): value is string {
  return typeof value === "string" && TIME.test(value);
}

function fieldOf(row: Row, column: string, type: string): Value {
  const value = valueAt(row, column);
  const field = value === null ? null : FIELD_TYPES[type]!(value);
  if (field !== undefined) return field;
  throw viewError(
    `cannot collect ${column} as "${type}", because it is ${outlineOf(value)}. Name its type, or convert it in select`,
  );
}

function sortValueOf(row: Row, { column, isBytewise }: SortKey): Value {
  const value = comparable(valueAt(row, column), column);
  if (typeof value !== "string") return value;
  // With a character for each byte of UTF-8, `<` compares bytes.
  if (isBytewise) return Buffer.from(value).toString("latin1");
  if (isTime(value)) return value;
  throw viewError(
    `cannot order by ${column}, because the order of text depends on a collation. Use a number ` +
      `or a time, or order by bytes with '${column} collate "C"'`,
  );
}

function compare(a: Value, b: Value, { isBytewise, isDescending, hasNullsFirst }: SortKey): number {
  if (a === null || b === null)
    return (Number(a === null) - Number(b === null)) * (hasNullsFirst ? -1 : 1);
  const sign =
    isBytewise && typeof a === "string"
      ? Number(a > b) - Number(a < b)
      : Number(isLess(b, a)) - Number(isLess(a, b));
  return isDescending ? -sign : sign;
}
