import { describeValue, is } from "@quorate/runtime/options/internal";
import { WalError } from "./wal-error.ts";

/**
 * Validates the arguments of `append`. An iterable other than an array is consumed exactly once.
 * A second argument may be the index that `map` passes, but not further records.
 */
export function checkedRecords(
  records: unknown,
  secondArgument: unknown,
  maxRecordBytes: number,
): readonly Uint8Array[] {
  if (Array.isArray(secondArgument) || ArrayBuffer.isView(secondArgument)) {
    throw new WalError("invalid-option", "append takes all records in one array: append([a, b])");
  }
  const array: readonly unknown[] = Array.isArray(records) ? records : toArray(records);
  for (let at = 0; at < array.length; at++) requireRecord(array[at], at, maxRecordBytes);
  return array as readonly Uint8Array[];
}

/** Throws `out-of-range` unless `index` is an integer from `min` to `max`. */
export function requireIndex(method: string, index: number, min: number, max: number): void {
  if (Number.isSafeInteger(index) && index >= min && index <= max) return;
  const range = min === -Infinity ? `of at most ${max}` : `from ${min} to ${max}`;
  const message = `the index for ${method} must be an integer ${range}, not ${describeValue(index)}`;
  throw new WalError("out-of-range", message);
}

function toArray(records: unknown): unknown[] {
  const isObject = typeof records === "object" && records !== null;
  if (isObject && Symbol.iterator in records && !ArrayBuffer.isView(records)) {
    return [...(records as Iterable<unknown>)];
  }
  throw new WalError(
    "invalid-option",
    `records must be an array of Uint8Array, not ${describeValue(records)}; ` +
      "to append one record, call append([record])",
  );
}

function requireRecord(record: unknown, at: number, maxRecordBytes: number): void {
  if (!is.bytes.accepts(record)) {
    const hint = typeof record === "string" ? "; encode text with Buffer.from(text)" : "";
    const message = `records[${at}] must be a Uint8Array, not ${describeValue(record)}${hint}`;
    throw new WalError("invalid-option", message);
  }
  const bytes = record as Uint8Array;
  if (bytes.length > maxRecordBytes) {
    const message = `records[${at}] has ${bytes.length} bytes, but maxRecordBytes is ${maxRecordBytes}`;
    throw new WalError("too-large", message);
  }
  if (bytes.length === 0 && (bytes.buffer as ArrayBuffer).detached) {
    const message = `records[${at}] is detached: its ArrayBuffer was transferred`;
    throw new WalError("invalid-option", message);
  }
}
