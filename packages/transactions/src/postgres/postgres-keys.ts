/**
 * Queries over the keys that start with a prefix, through the primary key and under any collation.
 *
 * PostgreSQL turns a prefix into an index range only under the collation "C". These conditions
 * compute a range that contains all matches, which `starts_with` then filters.
 */
import { type PostgresClient, quoted } from "./postgres-client.ts";

/** A text column with a B-tree index. */
export interface KeyColumn {
  /** The table's name, as SQL. */
  readonly table: string;
  readonly column: string;
}

/** Rows that one statement of a pruning pass reads. */
const BATCH_ROWS = 5_000;
/** An upper bound is derived from this many characters at the start of a prefix. */
const MAX_BOUND_LENGTH = 256;

/** Returns the condition that the key starts with `prefix`. */
export function hasPrefix(key: KeyColumn, prefix: string): string {
  return `${inRange(key, prefix)} and starts_with(${key.column}, ${quoted(prefix)})`;
}

/**
 * Reads the next batch of keys that start with `prefix`, and deletes the rows that satisfy
 * `condition`.
 *
 * @param after The result of the previous call, or `undefined` for the first batch.
 * @returns The last key that was read, or `undefined` after the last batch.
 */
export async function deleteBatch(
  client: PostgresClient,
  key: KeyColumn,
  prefix: string,
  condition: string,
  after: string | undefined,
): Promise<string | undefined> {
  const { table, column } = key;
  const matches = `starts_with(${column}, ${quoted(prefix)}) and ${condition}`;
  // A serializable scan would make the application's transactions fail.
  const results = await client.query(`set transaction isolation level read committed;
    with batch as (
      select ${column}, ${matches} as is_match from ${table}
      where ${inRange(key, prefix, after)} order by ${column} limit ${BATCH_ROWS}
    ), deleted as (
      delete from ${table}
      where ${column} = any (array(select ${column} from batch where is_match)) and ${condition}
    )
    select max(${column}) as last from batch having count(*) = ${BATCH_ROWS}`);
  return [results].flat().at(-1)?.rows[0]?.["last"] as string | undefined;
}

function inRange({ table, column }: KeyColumn, prefix: string, after?: string): string {
  // A final letter can combine with the next one and then sort elsewhere, as "ch" does in Czech.
  // So can final digits, under a collation that sorts numbers by value.
  const stem = prefix.replace(/(\p{L}|\d+)$/u, "");
  const lower = after === undefined ? `>= ${quoted(stem)}` : `> ${quoted(after)}`;
  // The union gives the candidates the column's collation. The server then picks the least one that
  // really sorts after the matches, since alphabets differ in their order.
  const upper = `coalesce(
    (select min(bound) from (
      select ${column} from ${table} where false
      union all select unnest(array[${successors(stem).map(quoted).join(", ")}]::text[])
    ) bounds (bound) where bound > ${quoted(`${prefix}zzzz`)}),
    (select max(${column}) from ${table}))`;
  return `${column} ${lower} and ${column} <= ${upper}`;
}

/** For "ab/1", returns "b", "ac" and "ab/2". */
function successors(stem: string): readonly string[] {
  return Array.from(stem.slice(0, MAX_BOUND_LENGTH).matchAll(/[a-yA-Y0-8]/g), ({ index }) => {
    return stem.slice(0, index) + String.fromCharCode(stem.charCodeAt(index) + 1);
  });
}
