// SQL's equality and aggregates, computed from all rows. Only the types of values are shared with the views.
import { Decimal } from "../../src/postgres-views/core/decimal.ts";
import { isList, type Row, type Value } from "../../src/postgres-views/core/rows.ts";
import { COLUMNS, type Family } from "./tables.ts";

export type AggregateName = "count" | "countDistinct" | "sum" | "avg" | "min" | "max";

/** Equal values have the same text. */
export function textOf(value: Value): string {
  if (isList(value)) return `[${value.map((row) => `(${lineOf(row)})`).join()}]`;
  if (typeof value === "string") return JSON.stringify(value);
  return String(Number.isFinite(value) ? decimalOf(value) : value);
}

export function lineOf(row: Row, columns: readonly string[] = Object.keys(row)): string {
  return columns.map((name) => textOf(row[name]!)).join();
}

export function decimalOf(value: Value): Decimal {
  return Decimal.from(value as Decimal);
}

export function groupsOf(rows: readonly Row[], columns: readonly string[]): (readonly Row[])[] {
  if (columns.length === 0) return [rows];
  const keys = rows.map((row) => lineOf(row, columns));
  return [...new Set(keys)].map((key) => rows.filter((_, at) => keys[at] === key));
}

export function aggregateOf(name: AggregateName, family: Family, all: readonly Value[]): Value {
  const values = all.filter((value) => value !== null);
  if (name === "count") return values.length;
  if (name === "countDistinct") return new Set(values.map(textOf)).size;
  if (values.length === 0) return null;
  if (name === "min" || name === "max")
    return values.toSorted((a, b) => compare(family, a, b)).at(name === "min" ? 0 : -1)!;
  const sum = values.map(decimalOf).reduce((a, b) => a.plus(b));
  return name === "sum" ? sum : sum.dividedBy(values.length);
}

export function compare(family: Family, a: Value, b: Value): number {
  if (family === "text") return Buffer.compare(Buffer.from(a as string), Buffer.from(b as string));
  if (family === "bool") return Number(a) - Number(b);
  if (family === "whole" || family === "numeric") return decimalOf(a).compare(decimalOf(b));
  if (family === "float8")
    return Number(Number.isNaN(a)) - Number(Number.isNaN(b)) || Number(a) - Number(b) || 0;
  const { values } = COLUMNS.find((column) => column.family === family)!;
  return values.indexOf(a as string) - values.indexOf(b as string);
}
