import { findJsonLoss } from "@quorate/runtime/internal";
import type { ParquetWriter } from "hyparquet-writer";
import { toDays, toTicks, toUnscaled } from "./stored-integers.ts";

/**
 * The type of an output column. Each also accepts the form in which `parquetFiles` reads it.
 *
 * - `text`: a string.
 * - `number`: a number, stored as a 64-bit float.
 * - `integer`: an integer or a bigint, stored as a signed 64-bit integer.
 * - `decimal(12,2)`: a number or a string with at most 12 digits, 2 of them in the fraction.
 * - `boolean`: true or false.
 * - `timestamp`: a `Date`, milliseconds since 1970 or an ISO 8601 string. `timestamp(6)` stores
 *   microseconds, and `timestamp(9)` nanoseconds.
 * - `date`: a string such as `2026-05-01`, or a timestamp at midnight UTC.
 * - `bytes`: a `Uint8Array` or a base64 string.
 * - `json`: any value that JSON can represent.
 */
export type ParquetColumnType =
  | "text"
  | "number"
  | "integer"
  | `decimal(${number},${number})`
  | "boolean"
  | "timestamp"
  | "timestamp(6)"
  | "timestamp(9)"
  | "date"
  | "bytes"
  | "json";

export type StoredValue = string | number | bigint | boolean | Uint8Array;

export interface ColumnType {
  readonly schema: Omit<ParquetWriter["schema"][number], "name">;
  /** Completes the sentence "the value must be ...". */
  readonly expected: string;
  /** Returns the value to store, or `undefined` if the column cannot hold it exactly. */
  convert(value: unknown): StoredValue | undefined;
}

const NOT_FINITE: ReadonlySet<unknown> = new Set(["NaN", "Infinity", "-Infinity"]);
const MAX_INT64_DIGITS = 18;
/** The precision of a 256-bit decimal, the largest that Arrow has. */
const MAX_DECIMAL_DIGITS = 76;

export const COLUMN_TYPES: Readonly<Record<string, ColumnType>> = {
  text: {
    schema: { type: "BYTE_ARRAY", converted_type: "UTF8" },
    expected: "a string",
    convert: (value) => (typeof value === "string" ? value : undefined),
  },
  number: {
    schema: { type: "DOUBLE" },
    expected: "a number",
    convert: (value) =>
      typeof value === "number" || NOT_FINITE.has(value) ? Number(value) : undefined,
  },
  integer: {
    schema: { type: "INT64" },
    expected: "an integer of 64 bits",
    convert(value) {
      const integer = toUnscaled(value, 0);
      return integer !== undefined && BigInt.asIntN(64, integer) === integer ? integer : undefined;
    },
  },
  boolean: {
    schema: { type: "BOOLEAN" },
    expected: "true or false",
    convert: (value) => (typeof value === "boolean" ? value : undefined),
  },
  timestamp: timestampType(3, { converted_type: "TIMESTAMP_MILLIS" }),
  "timestamp(6)": timestampType(6, { converted_type: "TIMESTAMP_MICROS" }),
  "timestamp(9)": timestampType(9, {
    logical_type: { type: "TIMESTAMP", unit: "NANOS", isAdjustedToUTC: true },
  }),
  date: {
    schema: { type: "INT32", converted_type: "DATE" },
    expected: 'a date such as "2026-05-01", or a timestamp at midnight UTC',
    convert: toDays,
  },
  bytes: {
    schema: { type: "BYTE_ARRAY" },
    expected: "a Uint8Array or a base64 string",
    convert: toBytes,
  },
  json: {
    schema: { type: "BYTE_ARRAY", converted_type: "JSON" },
    expected: "a value that JSON can represent, without maps, sets or NaN",
    convert: toJson,
  },
};

/** Returns the type with this name, or `undefined` if there is none. */
export function columnType(name: string): ColumnType | undefined {
  if (Object.hasOwn(COLUMN_TYPES, name)) return COLUMN_TYPES[name];
  const [, precision = 0, scale = 0] = /^decimal\((\d+), ?(\d+)\)$/.exec(name)?.map(Number) ?? [];
  if (precision < 1 || precision > MAX_DECIMAL_DIGITS || scale > precision) return undefined;
  const limit = 10n ** BigInt(precision);
  const storage: ColumnType["schema"] =
    precision <= MAX_INT64_DIGITS
      ? { type: "INT64" }
      : { type: "FIXED_LEN_BYTE_ARRAY", type_length: (limit.toString(2).length >> 3) + 1 };
  return {
    schema: { ...storage, converted_type: "DECIMAL", precision, scale },
    expected: `a number with at most ${precision - scale} digits before the point and ${scale} after`,
    convert(value) {
      const unscaled = toUnscaled(value, scale);
      return unscaled !== undefined && -limit < unscaled && unscaled < limit ? unscaled : undefined;
    },
  };
}

function timestampType(digits: number, annotation: ColumnType["schema"]): ColumnType {
  const limit =
    digits === 9
      ? "in the years 1678 to 2261"
      : `with at most ${digits} digits of fraction (for more, use "timestamp(${digits + 3})")`;
  return {
    schema: { type: "INT64", ...annotation },
    expected: `a valid Date, integer milliseconds or an ISO 8601 string, ${limit}`,
    convert: (value) => toTicks(value, digits),
  };
}

function toBytes(value: unknown): Uint8Array | undefined {
  // Copied, because a job's bytes are usually a view of a buffer that is reused.
  if (value instanceof Uint8Array) return new Uint8Array(value);
  if (typeof value !== "string") return undefined;
  const bytes = Buffer.from(value, "base64");
  return bytes.toString("base64") === value ? bytes : undefined;
}

function spellLargeNumber(_key: string, value: unknown): unknown {
  if (typeof value === "bigint") return JSON.rawJSON(String(value));
  // Without an exponent, a large float would be read back as an integer.
  const isLarge = typeof value === "number" && Math.abs(value) > Number.MAX_SAFE_INTEGER;
  return isLarge ? JSON.rawJSON(value.toExponential()) : value;
}

function toJson(value: unknown): Uint8Array | undefined {
  try {
    const json: string | undefined = JSON.stringify(value, spellLargeNumber);
    if (json === undefined || value === null || findJsonLoss(value) !== undefined) return undefined;
    return Buffer.from(json);
  } catch {
    // The value contains a cycle.
    return undefined;
  }
}
