// The rows of a view, and when SQL takes two of their values to be equal.
import { outlineOfText } from "../../base/check-values.ts";
import { StreamError } from "../../base/stream-error.ts";
import { Decimal } from "./decimal.ts";
import { Opaque } from "./opaque.ts";

export type Value = string | number | bigint | boolean | Decimal | Opaque | readonly Row[] | null;
export type Row = { readonly [column: string]: Value };

/**
 * Adds `weight` copies of a row, or removes them if it is negative. With `before`, they replace as
 * many copies of that row. An update travels as one change, not as a delete and an insert, so the
 * dataflow can drop it as soon as an operator makes its two rows equal.
 */
export type Emit = (row: Row, weight: number, before?: Row) => void;

/**
 * Errors show the start of a text's MD5 only from this length, which is that of a UUID. For a
 * shorter text, it would help too much in guessing the value.
 */

/**
 * A date or timestamp as PostgreSQL prints it in UTC. Within a year, the text sorts by time. Group
 * 1 is the time of day, and group 2 the offset of a `timestamptz`.
 */
export const TIME: RegExp = /^(?:\d{4,}-\d\d-\d\d( [\d:.]+)?(\+00)?(?: BC)?|-?infinity)$/;

export function valueAt(row: Row, column: string): Value {
  const value = row[column];
  if (value !== undefined) return value;
  throw viewError(`a view has no column ${column}, only ${Object.keys(row).join(", ")}`);
}

/** Rejects a value whose equality in SQL is not known. */
export function comparable(value: Value, column: string): Value {
  if (typeof value !== "object" || value === null || value instanceof Decimal) return value;
  const remedy =
    value instanceof Opaque
      ? `opaque. Convert it in select, as with ${column}.text, or ${column}.text.toLowerCase() for citext`
      : "a list of rows. Use another column";
  throw viewError(`cannot join, group, order or identify rows by ${column}, which is ${remedy}`);
}

/**
 * Returns a key for a `Map`. Equal numbers of different types have the same one: a `number` for a
 * safe integer or a fraction that prints the same as one, a `bigint` for any other integer, and
 * decimal text for any other fraction.
 */
export function keyOfValue(value: Value): unknown {
  if (typeof value === "number") return isPlain(value) ? value : keyOfValue(Decimal.from(value));
  if (typeof value === "bigint") return Number.isSafeInteger(Number(value)) ? Number(value) : value;
  if (!(value instanceof Decimal)) return value;
  if (value.scale === 0) return keyOfValue(value.units);
  const text = value.toString();
  return String(Number(text)) === text ? Number(text) : text;
}

export function keyOf(row: Row, columns: readonly string[]): unknown {
  if (columns.length === 1) return keyOfValue(comparable(valueAt(row, columns[0]!), columns[0]!));
  return columns.map((column) => encode(comparable(valueAt(row, column), column))).join();
}

/** Identifies a row by its values. All rows of a view have their columns in the same order. */
export function idOf(row: Row): string {
  // A string that is built with `+=` keeps all of its parts in memory.
  const parts: string[] = [];
  for (const column in row) parts.push(encode(row[column]!));
  return parts.join();
}

export function isSameRow(left: Row, right: Row): boolean {
  for (const column in left) if (!isSameValue(left[column]!, right[column]!)) return false;
  return true;
}

export function isSameValue(a: Value, b: Value): boolean {
  if (a === b) return true;
  if (typeof a !== "object" || typeof b !== "object") return Object.is(a, b);
  return encode(a) === encode(b);
}

export function isList(value: unknown): value is readonly Row[] {
  return Array.isArray(value);
}

/** As `to_jsonb` gives it. In a list, an opaque value is the text of a JSON column. */
export function toJson(value: Value): string {
  if (isList(value)) {
    const field = ([name, each]: [string, Value]): string => `${toJson(name)}:${toJson(each)}`;
    return `[${value.map((row) => `{${Object.entries(row).map(field).join()}}`).join()}]`;
  }
  if (typeof value === "number" && !Number.isFinite(value)) return `"${value}"`;
  if (typeof value !== "string") return String(value);
  // `slice` can leave half of a surrogate pair, which becomes U+FFFD, as in a query's parameter.
  return JSON.stringify(value.toWellFormed());
}

export function hasText(value: Value): boolean {
  return typeof value === "string" || value instanceof Opaque || isList(value);
}

/** Describes a value for an error, so that its row can be found without revealing any text. */
export function outlineOf(value: Value): string {
  if (isList(value)) return `${value.length} rows`;
  if (!hasText(value)) return String(value);
  return outlineOfText(String(value));
}

export function outlineOfRow(row: Row, columns: readonly string[] = Object.keys(row)): string {
  return `(${columns.map((column) => `${column}: ${outlineOf(row[column]!)}`).join(", ")})`;
}

/** False for a number that is printed with an exponent, or is beyond the safe integers. */
function isPlain(value: number): boolean {
  const size = Math.abs(value);
  return (size >= 1e-6 && size <= Number.MAX_SAFE_INTEGER) || size === 0 || !Number.isFinite(size);
}

/** Strings get their length as a prefix, so that values can be joined without ambiguity. */
function encode(value: Value): string {
  if (typeof value === "string") return `${value.length}:${value}`;
  if (typeof value === "number") return String(keyOfValue(value));
  if (value instanceof Opaque) return `~${encode(value.text)}`;
  return isList(value) ? toJson(value) : String(value);
}

/** An error in the definition of a view, which a rebuild would only repeat. */
export function viewError(message: string, cause?: unknown): StreamError {
  return new StreamError("record-failed", message, cause === undefined ? {} : { cause });
}

export function negativeCount(): StreamError {
  const message =
    "a row was removed from a view that did not have it. Unless a migration changed its values, check that " +
    "its functions depend only on their arguments, and do not modify them";
  return new StreamError("position-lost", message);
}
