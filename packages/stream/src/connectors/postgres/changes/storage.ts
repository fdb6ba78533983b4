// Finds commands that change rows without a replication message, by their traces in the catalog.
import { emitWarning } from "@quorate/runtime/internal";
import type { OnMissed, TableStorage, TrackedTable } from "./position.ts";
import { quoteText } from "../quote-text.ts";
import type { Session } from "./session.ts";

/** Avoids `pg_partition_tree`, whose locks would wait for `VACUUM FULL`. */
export function readStorage(
  sql: Session,
  tables: readonly TrackedTable[],
): Promise<readonly TableStorage[]> {
  return sql.select<TableStorage[]>(`
    WITH RECURSIVE tree (root, relid) AS (
      SELECT root, root FROM unnest(ARRAY[${tables.map(({ oid }) => oid).join()}]::oid[]) root
      UNION ALL SELECT root, inhrelid FROM tree JOIN pg_partitioned_table ON partrelid = relid
        JOIN pg_inherits ON inhparent = relid)
    SELECT * FROM (SELECT root::int8 AS oid,
      coalesce(json_object_agg(relid,
        json_build_object('name', relname, 'file', relfilenode, 'isCounted', reltuples >= 0))
        FILTER (WHERE relkind = 'r'), '{}') AS leaves
    FROM tree JOIN pg_class c ON c.oid = relid GROUP BY root) tables,
      LATERAL (SELECT json_object_agg(attname, pg_attribute.xmin::text) AS columns,
          json_object_agg(attname, attnum) AS numbers,
          json_object_agg(attname, concat(atttypid, '/', atttypmod, '/', d.oid)) AS types,
          coalesce(json_agg(attname) FILTER (WHERE atthasmissing), '[]') AS filled
        FROM pg_attribute LEFT JOIN pg_attrdef d ON adrelid = attrelid AND adnum = attnum
        WHERE attrelid = tables.oid AND NOT attisdropped AND attnum > 0) attributes`);
}

/** Reports each trace that has appeared since `earlier`, and returns the current storage. */
export async function checkStorage(
  sql: Session,
  tables: readonly TrackedTable[],
  earlier: readonly TableStorage[],
  onMissed: OnMissed,
): Promise<readonly TableStorage[]> {
  const current = await readStorage(sql, tables);
  for (const { oid, name: table } of tables) {
    const before = earlier.find((each) => each.oid === oid);
    const after = current.find((each) => each.oid === oid);
    if (!before || !after) continue;
    const added = Object.keys(after.leaves).filter((leaf) => !before.leaves[leaf]);
    await warnOfFilledColumns(sql, table, before, after);
    await warnOfMissingIdentity(sql, table, added);
    const traces = [
      ...differences(before, after),
      ...(await attachments(sql, added)),
      ...(await unlogged(sql, before, after)),
    ];
    if (traces.length > 0) onMissed(table, traces.join(", and "));
  }
  return current;
}

/**
 * The existing rows get a new column's values from the catalog, or by a rewrite. No change of an
 * earlier column is missed, so a program that was written without the new one stays correct.
 */
async function warnOfFilledColumns(
  sql: Session,
  table: string,
  before: TableStorage,
  after: TableStorage,
): Promise<void> {
  const known = new Set(Object.values(before.numbers ?? {}));
  const added = Object.entries(after.numbers ?? {})
    .filter(([name, number]) => !known.has(number) && !Object.hasOwn(before.columns ?? {}, name))
    .map(([name]) => quoteText(name));
  if (added.length === 0) return;
  const files = Object.entries(after.leaves).map(
    ([oid, { file }]) => before.leaves[oid]?.file ?? file,
  );
  const filled = await sql.select<{ column: string }[]>(`
    SELECT DISTINCT attname AS "column" FROM pg_attribute JOIN pg_class c ON c.oid = attrelid
    WHERE c.oid = ANY('{${Object.keys(after.leaves).join()}}') AND attname IN (${added.join()})
      AND (atthasmissing OR attgenerated <> '' OR relfilenode <> ALL('{${files.join()}}'))`);
  for (const { column } of filled) {
    const message = `the earlier records of ${table} do not have the column ${column}, which was added with values for the existing rows. Only if the pipeline or its output needs the column, deploy code that keeps it, and then send the rows again with an UPDATE of every row`;
    emitWarning("QUORATE_STREAM_MISSING_COLUMN", message, { table, column });
  }
}

async function warnOfMissingIdentity(
  sql: Session,
  table: string,
  leaves: readonly string[],
): Promise<void> {
  for (const partition of await namesWhere(sql, leaves, "relreplident <> 'f'")) {
    const message = `the next update or delete in a new partition of ${table} would fail the run with position-lost. Run: ALTER TABLE ${partition} REPLICA IDENTITY FULL;`;
    emitWarning("QUORATE_STREAM_REPLICA_IDENTITY", message, { table, partition });
  }
}

/**
 * Describes the traces that show in two readings of the catalog. A new `file` means that a leaf was
 * rewritten or truncated, and only a truncation leaves it without a row estimate (`isCounted`). A
 * column's version is the transaction that last altered it.
 */
function* differences(before: TableStorage, after: TableStorage): Generator<string> {
  for (const [name, number] of Object.entries(before.numbers ?? {}))
    if (after.numbers?.[name] !== number)
      yield `the column ${name} was renamed, dropped or replaced`;
  const rewritten = [];
  let isAnyUnchanged = false;
  for (const [oid, { name, file }] of Object.entries(before.leaves)) {
    const leaf = after.leaves[oid];
    if (!leaf) yield `the partition ${name} was detached or dropped`;
    else if (leaf.file === file) isAnyUnchanged = true;
    else rewritten.push(leaf);
  }
  if (isAnyUnchanged) {
    // A truncation of the whole table replaces every file, and has a message.
    for (const { name, isCounted } of rewritten)
      if (!isCounted) yield `the partition ${name} was truncated`;
  } else if (rewritten.length > 0) {
    for (const [name, version] of Object.entries(before.columns ?? {})) {
      // `VACUUM FULL` and `TRUNCATE` also alter a filled column, but change no value.
      const isStored =
        before.filled?.includes(name) && before.types?.[name] === after.types?.[name];
      if ((after.columns?.[name] ?? version) !== version && !isStored)
        yield `the column ${name} was rewritten`;
    }
  }
}

/**
 * Describes the new partitions that were attached and are not empty. Unlike `PARTITION OF`,
 * `ATTACH` writes the columns and the link to the parent in one command, so their catalog rows have
 * the same `xmin` and `cmin`.
 */
async function attachments(sql: Session, leaves: readonly string[]): Promise<readonly string[]> {
  const isAttached = `CASE WHEN EXISTS (
    SELECT FROM pg_partition_ancestors(c.oid) JOIN pg_inherits i ON inhrelid = relid
      JOIN pg_attribute a ON attrelid = relid AND a.xmin = i.xmin AND a.cmin = i.cmin)
    THEN pg_relation_size(c.oid) > 0 END`;
  const names = await namesWhere(sql, leaves, isAttached);
  return names.map((name) => `the partition ${name} was attached`);
}

/** `SET UNLOGGED` gives a partition a new file. */
async function unlogged(
  sql: Session,
  before: TableStorage,
  { leaves }: TableStorage,
): Promise<readonly string[]> {
  const changed = Object.keys(leaves).filter(
    (oid) => leaves[oid]?.file !== before.leaves[oid]?.file,
  );
  const names = await namesWhere(sql, changed, "relpersistence = 'u'");
  return names.map((name) => `the unlogged partition ${name} was written`);
}

/** `condition` is SQL for the `pg_class` row `c`. */
async function namesWhere(
  sql: Session,
  leaves: readonly string[],
  condition: string,
): Promise<readonly string[]> {
  if (leaves.length === 0) return [];
  const found = await sql.select<{ name: string }[]>(`
    SELECT c.oid::regclass AS name FROM pg_class c WHERE c.oid IN (${leaves.join()}) AND ${condition}`);
  return found.map(({ name }) => name);
}
