// The rows of a view, and when SQL takes two of their values to be equal.
import { StreamError } from "../../../../stream-error.ts";
import { Decimal } from "./decimal.ts";

export type Value = string | number | bigint | boolean | Decimal | null;
export type Row = Readonly<Record<string, Value>>;

/** Adds `weight` copies of a row, or removes them if it is negative. */
export type Emit = (row: Row, weight: number) => void;

/** A date or timestamp as PostgreSQL prints it in UTC. Within a year, the text sorts by time. */
export const TIME: RegExp = /^(?:\d{4,}-\d\d-\d\d( [\d:.]+)?(\+00)?(?: BC)?|-?infinity)$/;

export function valueAt(row: Row, column: string): Value {
  const value = row[column];
  if (value !== undefined) return value;
  throw viewError(`a view has no column ${column}, only ${Object.keys(row).join(", ")}`);
}

/** Returns a key for a `Map`. Equal numbers of different types have the same one. */
export function keyOfValue(value: Value): unknown {
  if (typeof value === "number") return isPlain(value) ? value : keyOfValue(Decimal.from(value));
  if (typeof value === "bigint") return Number.isSafeInteger(Number(value)) ? Number(value) : value;
  if (!(value instanceof Decimal)) return value;
  if (value.scale === 0) return keyOfValue(value.units);
  const text = value.toString();
  return String(Number(text)) === text ? Number(text) : text;
}

export function keyOf(row: Row, columns: readonly string[]): unknown {
  if (columns.length === 1) return keyOfValue(valueAt(row, columns[0]!));
  return columns.map((column) => encode(valueAt(row, column))).join();
}

/** Identifies a row by its values. All rows of a view have their columns in the same order. */
export function idOf(row: Row): string {
  // A string that is built with `+=` keeps all of its parts in memory.
  const parts: string[] = [];
  for (const column in row) parts.push(encode(row[column]!));
  return parts.join();
}

export function isSameRow(left: Row, right: Row): boolean {
  for (const column in left) {
    const a = left[column];
    const b = right[column];
    if (a !== b && !(a instanceof Decimal && b instanceof Decimal && a.compare(b) === 0))
      return false;
  }
  return true;
}

/** False for a number that is printed with an exponent, or is beyond the safe integers. */
function isPlain(value: number): boolean {
  const size = Math.abs(value);
  return (size >= 1e-6 && size <= Number.MAX_SAFE_INTEGER) || size === 0 || !Number.isFinite(size);
}

function encode(value: Value): string {
  if (typeof value === "string") return `${value.length}:${value}`;
  return String(typeof value === "number" ? keyOfValue(value) : value);
}

/** An error in the definition of a view, which a rebuild would only repeat. */
export function viewError(message: string, cause?: unknown): StreamError {
  return new StreamError("record-failed", message, cause === undefined ? {} : { cause });
}

export function negativeCount(): StreamError {
  const message =
    "a row was removed from a view that did not have it. Unless a table was rewritten, check that " +
    "its functions depend only on their arguments, and do not modify them";
  return new StreamError("position-lost", message);
}
