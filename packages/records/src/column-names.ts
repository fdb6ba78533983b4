import { RecordsError } from "./records-error.ts";

/**
 * Turns header fields into unique, trimmed names. A second `score` becomes `score_2`, and a third
 * column without a name becomes `column_3`.
 */
export function csvColumnNames(fields: readonly string[]): string[] {
  const names = new Set<string>();
  const copies = new Map<string, number>();
  for (const [index, field] of fields.entries()) {
    const name = field.trim() || `column_${index + 1}`;
    let unique = name;
    let copy = copies.get(name) ?? 1;
    while (names.has(unique)) unique = `${name}_${++copy}`;
    copies.set(name, copy);
    names.add(unique);
  }
  return [...names];
}

const MAX_LISTED_COLUMNS = 50;

/**
 * Returns a name without what people vary: case, surrounding spaces, and how words are joined.
 * Separators next to a digit remain, because `q1_1` is not `q11`.
 */
export function looseName(name: string): string {
  return name
    .trim()
    .toLowerCase()
    .replaceAll(/[\s_]+/g, "_")
    .replaceAll(/(?<=\p{L})[_-](?=\p{L})/gu, "");
}

/**
 * Returns the index of a column. Without an exact match, case and surrounding spaces are ignored,
 * and then also how words are joined, so that `order_id` finds `Order Id`.
 *
 * @throws {RecordsError} `invalid-input` if no column or more than one matches.
 */
export function columnIndex(columns: readonly string[], name: string): number {
  const index = columns.indexOf(name);
  if (index >= 0) return index;
  const lower = name.trim().toLowerCase();
  const loose = looseName(name);
  const inAnyCase = columns.filter((column) => column.toLowerCase() === lower);
  const [match, ...others] =
    inAnyCase.length > 0 ? inAnyCase : columns.filter((column) => looseName(column) === loose);
  if (match !== undefined && others.length === 0) return columns.indexOf(match);
  const problem = match === undefined ? "not found" : "matches more than one column";
  const more = columns.length > MAX_LISTED_COLUMNS ? ", ..." : "";
  const listed = columns.slice(0, MAX_LISTED_COLUMNS).join(", ") + more;
  const message = `column ${JSON.stringify(name)} ${problem}; the columns are ${listed}`;
  throw new RecordsError("invalid-input", message);
}
