import { readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";

export type ResultRow = Readonly<Record<string, unknown>>;

/** Sums of floats depend on the order of their terms. */
const RELATIVE_TOLERANCE = 1e-9;

/** Reads the JSON lines of a file, or of the JSON files below a directory. */
export function readRows(output: string): ResultRow[] {
  const files = statSync(output).isDirectory()
    ? readdirSync(output, { encoding: "utf8", recursive: true }).filter((name) =>
        /\.jsonl?$/.test(name),
      )
    : [""];
  const lines = files.flatMap((name) => readFileSync(join(output, name), "utf8").split("\n"));
  return lines.filter((line) => line !== "").map((line) => JSON.parse(line) as ResultRow);
}

/**
 * Throws unless both results have the same rows, in any order.
 *
 * @param key The columns that identify a row.
 */
export function checkSameRows(
  name: string,
  actual: readonly ResultRow[],
  expected: readonly ResultRow[],
  key: readonly string[],
): void {
  const keyOf = (row: ResultRow): string => JSON.stringify(key.map((column) => row[column]));
  if (expected.length === 0 || actual.length !== expected.length) {
    throw new Error(`${name} wrote ${actual.length} rows, and DuckDB ${expected.length}`);
  }
  const byKey = new Map(actual.map((row) => [keyOf(row), row]));
  for (const row of expected) {
    const other = byKey.get(keyOf(row));
    if (Object.entries(row).every(([column, value]) => isClose(other?.[column], value))) continue;
    throw new Error(`${name} wrote ${JSON.stringify(other)}, and DuckDB ${JSON.stringify(row)}`);
  }
}

function isClose(actual: unknown, expected: unknown): boolean {
  if (typeof actual !== "number" || typeof expected !== "number") {
    return JSON.stringify(actual) === JSON.stringify(expected);
  }
  return Math.abs(actual - expected) <= RELATIVE_TOLERANCE * Math.abs(expected);
}
