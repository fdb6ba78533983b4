// Calls the functions that define a view, and checks what they return.
import { describeKind, messageOf } from "@quorate/runtime/options/internal";
import { isPromiseLike } from "../../base/is-promise-like.ts";
import { Decimal } from "./decimal.ts";
import { JsonText, Opaque } from "./opaque.ts";
import { hasText, isList, outlineOfRow, type Row, type Value, viewError } from "./rows.ts";

/**
 * V8 represents a substring of at least this length as a slice, which keeps the whole original
 * string in memory. A shorter one is copied.
 */
const MIN_SLICE_LENGTH = 13;

export type RowFunction<Result = unknown> = (row: Row, other?: Row) => Result;

export function guarded(operator: string, call: RowFunction): RowFunction {
  return (row, other) => {
    let result: unknown;
    try {
      result = call(row, other);
    } catch (cause) {
      const rows = other ? [row, other] : [row];
      const reason = rows.some((each) => Object.values(each).some(hasText))
        ? "see the error's cause, which may quote the row"
        : messageOf(cause);
      throw viewError(
        `the function of ${operator} failed: ${reason}. It received ` +
          `${rows.map((each) => outlineOfRow(each)).join(" and ")}. Make it handle such a row, or correct the row`,
        cause,
      );
    }
    if (isPromiseLike(result)) throw viewError(`the function of ${operator} must not be async`);
    return result;
  };
}

/** The rows get the columns of the first one, in its order, and `null` for `undefined`. */
export function rowBuilder(operator: string, build: RowFunction): RowFunction<Row> {
  const call = guarded(operator, build);
  const fail = (problem: string): never => {
    throw viewError(`the function of ${operator} must return ${problem}`);
  };
  let columns: readonly string[] | undefined;
  return (left, right) => {
    const row = call(left, right) as Partial<Row>;
    if (typeof row !== "object" || !row) fail(`an object, not ${describeKind(row)}`);
    columns ??= Object.keys(row);
    let count = 0;
    // A regular row can be returned without a copy: it has the columns in order, no `undefined`,
    // and no new string that may be a slice.
    let isRegular = true;
    for (const column in row) {
      const value = row[column];
      if (!isValue(value))
        fail(
          `text, a number, a Decimal, a boolean, a list of collected rows or null as ${column}, not ${describeKind(value)}`,
        );
      if (column !== columns[count++] || value === undefined) isRegular = false;
      if (mayBeSlice(value) && value !== left[column] && value !== right?.[column])
        isRegular = false;
    }
    if (isRegular && count === columns.length) return row as Row;
    if (count !== columns.length || !columns.every((column) => column in row))
      fail(
        `the same columns for every row, not (${columns.join(", ")}) and (${Object.keys(row).join(", ")})`,
      );
    return Object.fromEntries(columns.map((column) => [column, detached(row[column] ?? null)]));
  };
}

function mayBeSlice(value: unknown): value is string {
  return typeof value === "string" && value.length >= MIN_SLICE_LENGTH;
}

/** Returns an equal value. The concatenation makes V8 copy a slice, and release its original. */
function detached(value: Value): Value {
  return mayBeSlice(value) ? ` ${value}`.slice(1) : value;
}

/**
 * Whether `row` can be an element of a list. A list is written as JSON with its opaque values
 * verbatim, so they must be `JsonText`, which `collect` has checked.
 */
function isListedRow(row: Row): boolean {
  if (!row || Object.getPrototypeOf(row) !== Object.prototype) return false;
  return Object.values(row).every((value) =>
    value instanceof Opaque ? value instanceof JsonText : value !== undefined && isValue(value),
  );
}

function isValue(value: unknown): boolean {
  if (isList(value)) return value.every(isListedRow);
  if (typeof value === "object")
    return value === null || value instanceof Decimal || value instanceof Opaque;
  return typeof value !== "function" && typeof value !== "symbol";
}
