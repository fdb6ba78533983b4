/**
 * Queries over the keys that start with a prefix, through the primary key and under any collation.
 *
 * PostgreSQL turns a prefix into an index range only under the collation "C". These conditions
 * compute a range that contains all matches, which `starts_with` then filters.
 */
import { prefixMatcher } from "../prefix-matcher.ts";
import { type PostgresPool, quoted } from "./postgres-client.ts";
import { withClient } from "./postgres-connections.ts";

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

/** The rows that `deleteOld` deletes. */
interface OldRows extends KeyColumn {
  readonly prefix: string;
  /** An SQL condition. */
  readonly isOld: string;
  /** Prefixes of keys to retain. */
  readonly except?: readonly string[];
}

/**
 * Deletes rows in one pass over the index, and releases the connection between statements. The
 * retained prefixes are matched here, because the server would compare each row with all of them.
 */
export async function deleteOld(pool: PostgresPool, rows: OldRows): Promise<void> {
  const { table, column, isOld, except = [] } = rows;
  const isRetained = prefixMatcher(except);
  let after: string | undefined;
  do {
    const batch = await readBatch(pool, rows, after);
    after = batch.last;
    const keys = batch.old.filter((key) => !isRetained(key)).map(quoted);
    if (keys.length === 0) continue;
    // The subquery hides the number of keys from the planner, which might otherwise scan the table.
    const isListed = `${column} = any (array(select unnest(array[${keys.join(", ")}])))`;
    // A key may have been written again since it was read.
    await readCommitted(pool, `delete from ${table} where ${isListed} and ${isOld}`);
  } while (after !== undefined);
}

/** Returns the old keys of the next batch and, if the batch is full, its last key. */
async function readBatch(
  pool: PostgresPool,
  rows: OldRows,
  after: string | undefined,
): Promise<{ readonly old: readonly string[]; readonly last: string | undefined }> {
  const { table, column, prefix, isOld } = rows;
  const found = await readCommitted(
    pool,
    `with batch as (
       select ${column}, starts_with(${column}, ${quoted(prefix)}) and ${isOld} as is_old
       from ${table} where ${inRange(rows, prefix, after)} order by ${column} limit ${BATCH_ROWS}
     )
     select 'old' as kind, ${column} as key from batch where is_old
     union all select 'last', max(${column}) from batch having count(*) = ${BATCH_ROWS}`,
  );
  const keysOf = (kind: string): string[] =>
    found.filter((row) => row["kind"] === kind).map(({ key }) => String(key));
  return { old: keysOf("old"), last: keysOf("last")[0] };
}

/** Runs one statement. A serializable scan would make the application's transactions fail. */
async function readCommitted(
  pool: PostgresPool,
  statement: string,
): Promise<readonly Readonly<Record<string, unknown>>[]> {
  const results = await withClient(pool, "control", (client) =>
    client.query(`set transaction isolation level read committed; ${statement}`),
  );
  return [results].flat().at(-1)?.rows ?? [];
}

/**
 * Returns a condition for a range that contains all keys with `prefix`, or those of them after
 * `after`. It ends at the least of the `successors` that sorts after the matches, or else at the
 * greatest key in the table.
 */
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
