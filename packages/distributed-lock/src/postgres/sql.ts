/*
 * The store sends every statement with the simple query protocol and receives its result as one
 * JSON string. That takes one round trip with any client, leaves no prepared statement in a pooler,
 * and does not depend on how a client converts parameters and columns.
 */
import { StoreError } from "../store/store-error.ts";
import type { Row } from "./connection.ts";

export type SqlValue = string | number | bigint | null | readonly string[];

/**
 * Quotes a value, leaving its type to the context. The `E''` form means the same under either
 * setting of `standard_conforming_strings`.
 */
export function literal(value: SqlValue): string {
  if (value === null) return "NULL";
  if (typeof value === "object") return `ARRAY[${value.map(literal).join(", ")}]::text[]`;
  const text = String(value);
  if (text.includes("\0")) {
    throw new StoreError("refused", "PostgreSQL cannot store a string with the character U+0000");
  }
  return `E'${text.replaceAll(/['\\]/g, "$&$&")}'`;
}

/** Builds a query for all rows of `source`, which is a function call or a parenthesized query. */
export function selectJson(source: string): string {
  return `SELECT coalesce(json_agg(item), '[]')::text AS json FROM ${source} AS item`;
}

/** Parses the result of `selectJson`: an object per row, or the value of a scalar function. */
export function parseJson<Item>(
  row: Row | undefined,
  isItem: (item: unknown) => item is Item,
): Item[] {
  const json = row?.["json"];
  const items: unknown = typeof json === "string" && json[0] === "[" ? JSON.parse(json) : undefined;
  if (Array.isArray(items) && items.every(isItem)) return items;
  throw new StoreError(
    "unsupported",
    "PostgreSQL returned an unexpected result; check that the schema came from postgresSchema()",
  );
}

/** Returns a type guard for a row whose `columns` are all strings. */
export function hasStrings<Column extends string>(
  ...columns: Column[]
): (item: unknown) => item is Record<Column, string> {
  return (item): item is Record<Column, string> =>
    columns.every((column) => typeof Reflect.get(Object(item), column) === "string");
}
