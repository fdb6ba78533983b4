// Finds commands that change rows without a replication message, by their traces in the catalog.
// The catalog does not show whether any row was affected, so these are warnings.
import { emitWarning } from "@quorate/runtime";
import { START_OVER, type TableStorage, type TrackedTable } from "./position.ts";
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
    SELECT root::int8 AS oid,
      (SELECT json_object_agg(attname, xmin::text) FROM pg_attribute
        WHERE attrelid = root AND NOT attisdropped AND attnum > 0) AS columns,
      (SELECT json_object_agg(attname, attnum) FROM pg_attribute
        WHERE attrelid = root AND NOT attisdropped AND attnum > 0) AS numbers,
      coalesce(json_object_agg(relid,
        json_build_object('name', relname, 'file', relfilenode, 'isCounted', reltuples >= 0))
        FILTER (WHERE relkind = 'r'), '{}') AS leaves
    FROM tree JOIN pg_class c ON c.oid = relid GROUP BY root`);
}

/** Warns about each trace that has appeared since `earlier`, and returns the current storage. */
export async function checkStorage(
  sql: Session,
  tables: readonly TrackedTable[],
  earlier: readonly TableStorage[],
): Promise<readonly TableStorage[]> {
  const current = await readStorage(sql, tables);
  for (const { oid, name: table } of tables) {
    const before = earlier.find((each) => each.oid === oid);
    const after = current.find((each) => each.oid === oid);
    if (!before || !after) continue;
    const added = Object.keys(after.leaves).filter((leaf) => !before.leaves[leaf]);
    const traces = [...differences(before, after), ...(await attachments(sql, added))];
    if (traces.length === 0) continue;
    const message = `the output for ${table} may be outdated, because PostgreSQL sent no changes when ${traces.join(", and ")}. ${START_OVER}`;
    emitWarning("QUORATE_STREAM_MISSED_CHANGES", message, { table });
  }
  return current;
}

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
    for (const [name, version] of Object.entries(before.columns ?? {}))
      if ((after.columns?.[name] ?? version) !== version) yield `the column ${name} was rewritten`;
  }
}

/** Unlike `PARTITION OF`, `ATTACH` writes the columns and the link to the parent in one command. */
async function attachments(sql: Session, leaves: readonly string[]): Promise<readonly string[]> {
  if (leaves.length === 0) return [];
  const attached = await sql.select<{ relname: string }[]>(`
    SELECT relname FROM pg_class c WHERE c.oid IN (${leaves.join()}) AND CASE WHEN EXISTS (
      SELECT FROM pg_partition_ancestors(c.oid) JOIN pg_inherits i ON inhrelid = relid
        JOIN pg_attribute a ON attrelid = relid AND a.xmin = i.xmin AND a.cmin = i.cmin)
      THEN pg_relation_size(c.oid) > 0 END`);
  return attached.map(({ relname }) => `the partition ${relname} was attached`);
}
