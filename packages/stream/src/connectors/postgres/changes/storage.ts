// Finds commands that change rows without a replication message, by their traces in the catalog.
import { emitWarning } from "@quorate/runtime/internal";
import type { OnMissed, TableStorage, TrackedTable } from "./position.ts";
import { quoteText } from "../quote-text.ts";
import type { Session } from "./session.ts";

/** What the catalog leaves open about a table, and only a later snapshot of its rows settles. */
export interface Doubt {
  /** The columns that may have other values than those delivered. */
  readonly columns: readonly string[];
  /** The partitions that may have had rows when they were attached. `bounds` is a condition. */
  readonly attached: readonly { readonly name: string; readonly bounds: string | null }[];
}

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
          json_object_agg(attname, concat(attnotnull,
            CASE attgenerated WHEN '' THEN md5(pg_get_expr(adbin, 0)) END)) AS rules,
          json_object_agg(attname, labels) FILTER (WHERE labels IS NOT NULL) AS labels,
          coalesce(json_agg(attname) FILTER (WHERE atthasmissing), '[]') AS filled
        FROM pg_attribute LEFT JOIN pg_attrdef d ON adrelid = attrelid AND adnum = attnum,
          LATERAL (WITH RECURSIVE types (type) AS (SELECT atttypid
              UNION SELECT greatest(typbasetype, typelem, a.atttypid) FROM types
                JOIN pg_type t ON t.oid = type LEFT JOIN pg_attribute a ON a.attrelid = typrelid)
            SELECT json_object_agg(e.oid, enumlabel) AS labels
            FROM types JOIN pg_enum e ON enumtypid = type) enums
        WHERE attrelid = tables.oid AND NOT attisdropped AND attnum > 0) attributes`);
}

/** Reports each trace of a missed change that has appeared between two readings. */
export async function reportMissed(
  sql: Session,
  tables: readonly TrackedTable[],
  earlier: readonly TableStorage[],
  current: readonly TableStorage[],
  onMissed: OnMissed,
): Promise<void> {
  for (const { oid, name: table } of tables) {
    const before = earlier.find((each) => each.oid === oid);
    const after = current.find((each) => each.oid === oid);
    if (!before || !after) continue;
    await warnOfMissingIdentity(sql, table, addedLeaves(before, after));
    const traces = [...differences(before, after), ...(await unlogged(sql, before, after))];
    if (traces.length > 0) onMissed(table, traces.join(", and "));
  }
}

/** Returns the doubts that have arisen between two readings, by the table's OID. */
export async function findDoubts(
  sql: Session,
  earlier: readonly TableStorage[],
  current: readonly TableStorage[],
): Promise<ReadonlyMap<number, Doubt>> {
  const doubts = new Map<number, Doubt>();
  for (const after of current) {
    const before = earlier.find(({ oid }) => oid === after.oid);
    if (!before) continue;
    const columns = [
      ...(await filledColumns(sql, before, after)),
      ...alteredInRewrite(before, after).filter((name) => isExplained(before, after, name)),
      ...renamedLabels(before, after).map(({ column }) => column),
    ];
    const attached = await attachments(sql, addedLeaves(before, after));
    if (columns.length + attached.length > 0) doubts.set(after.oid, { columns, attached });
  }
  return doubts;
}

function addedLeaves(before: TableStorage, after: TableStorage): readonly string[] {
  return Object.keys(after.leaves).filter((leaf) => !before.leaves[leaf]);
}

/** The new columns whose values the existing rows get from the catalog, or by a rewrite. */
async function filledColumns(
  sql: Session,
  before: TableStorage,
  after: TableStorage,
): Promise<readonly string[]> {
  const known = new Set(Object.values(before.numbers ?? {}));
  const added = Object.entries(after.numbers ?? {})
    .filter(([name, number]) => !known.has(number) && !Object.hasOwn(before.columns ?? {}, name))
    .map(([name]) => quoteText(name));
  if (added.length === 0) return [];
  const files = Object.entries(after.leaves).map(
    ([oid, { file }]) => before.leaves[oid]?.file ?? file,
  );
  const filled = await sql.select<{ column: string }[]>(`
    SELECT DISTINCT attname AS "column" FROM pg_attribute JOIN pg_class c ON c.oid = attrelid
    WHERE c.oid = ANY('{${Object.keys(after.leaves).join()}}') AND attname IN (${added.join()})
      AND (atthasmissing OR attgenerated <> '' OR relfilenode <> ALL('{${files.join()}}'))`);
  return filled.map(({ column }) => column);
}

/** The columns with a new version, if every leaf was rewritten or truncated too. */
function alteredInRewrite(before: TableStorage, after: TableStorage): readonly string[] {
  const kept = Object.keys(before.leaves).filter((oid) => after.leaves[oid]);
  if (kept.length === 0 || kept.some((oid) => after.leaves[oid]!.file === before.leaves[oid]!.file))
    return [];
  return Object.entries(before.columns ?? {})
    .filter(([name, version]) => (after.columns?.[name] ?? version) !== version)
    .map(([name]) => name);
}

/**
 * Whether a command that changes no value accounts for a column's new version: a change of its
 * default or `NOT NULL`, or the rewrite that stores the values of a filled column.
 */
function isExplained(before: TableStorage, after: TableStorage, name: string): boolean {
  const [was, is] = [before, after].map(({ types }) => types?.[name]);
  if (was === is && before.filled?.includes(name)) return true;
  const isSameType = was?.split("/", 2).join() === is?.split("/", 2).join();
  return isSameType && (before.rules?.[name] ?? after.rules?.[name]) !== after.rules?.[name];
}

function renamedLabels(
  before: TableStorage,
  after: TableStorage,
): readonly { readonly column: string; readonly label: string }[] {
  return Object.entries(before.labels ?? {}).flatMap(([column, labels]) =>
    Object.entries(labels)
      .filter(([oid, label]) => (after.labels?.[column]?.[oid] ?? label) !== label)
      .map(([, label]) => ({ column, label })),
  );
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
  }
  for (const name of alteredInRewrite(before, after))
    if (!isExplained(before, after, name)) yield `the column ${name} was rewritten`;
  for (const { column, label } of renamedLabels(before, after))
    yield `the enum label '${label}' of the column ${column} was renamed`;
}

/**
 * Returns the new partitions that were attached and are not empty. Unlike `PARTITION OF`,
 * `ATTACH` writes the columns and the link to the parent in one command, so their catalog rows have
 * the same `xmin` and `cmin`.
 */
async function attachments(sql: Session, leaves: readonly string[]): Promise<Doubt["attached"]> {
  if (leaves.length === 0) return [];
  const isAttached = `CASE WHEN EXISTS (
    SELECT FROM pg_partition_ancestors(c.oid) JOIN pg_inherits i ON inhrelid = relid
      JOIN pg_attribute a ON attrelid = relid AND a.xmin = i.xmin AND a.cmin = i.cmin)
    THEN pg_relation_size(c.oid) > 0 END`;
  return sql.select<Doubt["attached"]>(`
    SELECT c.oid::regclass AS name, pg_get_partition_constraintdef(c.oid) AS bounds
    FROM pg_class c WHERE c.oid IN (${leaves.join()}) AND ${isAttached}`);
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
