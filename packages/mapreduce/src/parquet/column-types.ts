import type { ParquetWriter } from "hyparquet-writer";
import { findLoss } from "../codec/json-writer.ts";

/**
 * The type of an output column.
 *
 * - `text`: a string.
 * - `number`: a number, stored as a 64-bit float.
 * - `integer`: a safe integer or a bigint, stored as a signed 64-bit integer.
 * - `boolean`: true or false.
 * - `timestamp`: a `Date`, or milliseconds since 1970.
 * - `bytes`: a `Uint8Array`.
 * - `json`: any value that JSON can represent.
 */
export type ParquetColumnType =
  | "text"
  | "number"
  | "integer"
  | "boolean"
  | "timestamp"
  | "bytes"
  | "json";

export type StoredValue = string | number | bigint | boolean | Uint8Array;

export interface ColumnType {
  readonly schema: Omit<ParquetWriter["schema"][number], "name">;
  /** Completes the sentence "the value must be ...". */
  readonly expected: string;
  /** Returns the value to store, or `undefined` if the column cannot hold it exactly. */
  convert(value: unknown): StoredValue | undefined;
  /** Turns the result of `convert` into the form that the library takes, if that differs. */
  readonly prepare?: (value: StoredValue) => unknown;
}

export const COLUMN_TYPES: Readonly<Record<ParquetColumnType, ColumnType>> = {
  text: {
    schema: { type: "BYTE_ARRAY", converted_type: "UTF8" },
    expected: "a string",
    convert: (value) => (typeof value === "string" ? value : undefined),
  },
  number: {
    schema: { type: "DOUBLE" },
    expected: "a number",
    convert: (value) => (typeof value === "number" ? value : undefined),
  },
  integer: {
    schema: { type: "INT64" },
    expected: "a safe integer or a bigint of 64 bits",
    convert: toInt64,
  },
  boolean: {
    schema: { type: "BOOLEAN" },
    expected: "true or false",
    convert: (value) => (typeof value === "boolean" ? value : undefined),
  },
  timestamp: {
    schema: { type: "INT64", converted_type: "TIMESTAMP_MILLIS" },
    expected: "a valid Date or integer milliseconds",
    convert: (value) => toInt64(value instanceof Date ? value.getTime() : value),
  },
  bytes: {
    schema: { type: "BYTE_ARRAY" },
    expected: "a Uint8Array",
    // Copied, because a job's bytes are usually a view of a buffer that is reused.
    convert: (value) => (value instanceof Uint8Array ? new Uint8Array(value) : undefined),
  },
  json: {
    schema: { type: "BYTE_ARRAY", converted_type: "JSON" },
    expected: "a value that JSON can represent, without bigints, maps, sets or NaN",
    // Serialized now, because the job may change the value after writing it.
    convert: toJson,
    prepare: (json) => JSON.parse(json as string) as unknown,
  },
};

function toJson(value: unknown): string | undefined {
  try {
    const json: string | undefined = JSON.stringify(value);
    return value === null || findLoss(value) !== undefined ? undefined : json;
  } catch {
    // The value contains a bigint or a cycle.
    return undefined;
  }
}

function toInt64(value: unknown): bigint | undefined {
  if (Number.isSafeInteger(value)) return BigInt(value as number);
  return typeof value === "bigint" && BigInt.asIntN(64, value) === value ? value : undefined;
}
