import { reasonOf } from "../../shared/failures.ts";
import { type ChangesPosition, positionLost, type TrackedTable } from "./position.ts";
import { quoteText } from "../quote-text.ts";
import { INSUFFICIENT_PRIVILEGE, quoteName, type Session, sqlStateOf } from "./session.ts";
import { setupError, type Table } from "./tables.ts";

/** The comment that marks a publication as safe to drop with the slot of the same name. */
const MARK = "'Created by postgresChanges of @quorate/stream'";
const ALL_OPERATIONS = "pubinsert AND pubupdate AND pubdelete AND pubtruncate";

/**
 * SQL for an ancestor under whose name the publication `p` sends the changes of the `pg_class` row
 * `c`, or null. It avoids `pg_get_publication_tables`, which can lock every published table.
 */
export const PUBLISHED_PARENT = `(SELECT min(parent.oid::regclass::text)
  FROM pg_partition_ancestors(c.oid) JOIN pg_class parent ON parent.oid = relid
  WHERE p.pubviaroot AND relid <> c.oid AND (p.puballtables
    OR EXISTS (SELECT FROM pg_publication_rel WHERE prpubid = p.oid AND prrelid = relid)
    OR EXISTS (SELECT FROM pg_publication_namespace
      WHERE pnpubid = p.oid AND pnnspid = parent.relnamespace)))`;

export interface PublishedTable extends Table, TrackedTable {
  /** The publication's row filter, as SQL. */
  readonly filter: string | null;
}

/** Creates the publication if it is missing, and checks it. An existing one is never altered. */
export async function publish(
  sql: Session,
  name: string,
  tables: readonly Table[],
  version: number,
): Promise<void> {
  const [found] = await sql.select<{ isComplete: boolean; pubviaroot: boolean; oids: number[] }[]>(`
    SELECT ${ALL_OPERATIONS} AS "isComplete", pubviaroot,
      ARRAY(SELECT relid::int8 FROM pg_get_publication_tables(pubname::text)) AS oids
    FROM pg_publication WHERE pubname = ${quoteText(name)}`);
  if (!found) {
    await create(sql, name, tables, version);
    return publish(sql, name, tables, version);
  }
  const [child] = await sql.select<{ name: string; parent: string }[]>(`
    SELECT c.oid::regclass AS name, parent FROM pg_publication p, pg_class c, LATERAL ${PUBLISHED_PARENT} found (parent)
    WHERE pubname = ${quoteText(name)} AND c.oid IN (${tables.map(({ oid }) => oid).join()}) AND parent IS NOT NULL`);
  if (child) {
    const problem = `cannot read ${child.name}, because the publication ${name} sends its changes as those of ${child.parent}`;
    throw setupError(sql, `${problem}. Read that table, or use another publication`);
  }
  // Without `pubviaroot`, the publication lists the partitions instead of their table.
  const isHidden = (table: Table): boolean => table.isPartitioned && !found.pubviaroot;
  const actions = tables
    .filter((table) => !found.oids.includes(table.oid) && !isHidden(table))
    .map(({ sqlName }) => `ADD TABLE ONLY ${sqlName}`);
  if (tables.some(isHidden)) actions.push("SET (publish_via_partition_root = true)");
  if (!found.isComplete) actions.push("SET (publish = 'insert, update, delete, truncate')");
  if (version >= 18 && (await omitsGenerated(sql, name, tables)))
    actions.push("SET (publish_generated_columns = stored)");
  const fixes = actions.map((action) => `ALTER PUBLICATION ${quoteName(name)} ${action}`);
  if (fixes.length > 0)
    throw setupError(sql, `would miss changes with the publication ${name}`, fixes);
}

async function omitsGenerated(
  sql: Session,
  name: string,
  tables: readonly Table[],
): Promise<boolean> {
  const omitted = await sql.select(`SELECT FROM pg_publication, pg_attribute
    WHERE pubname = ${quoteText(name)} AND pubgencols = 'n' AND attgenerated = 's'
      AND attrelid IN (${tables.map(({ oid }) => oid).join()})`);
  return omitted.length > 0;
}

async function create(
  sql: Session,
  name: string,
  tables: readonly Table[],
  version: number,
): Promise<void> {
  // PostgreSQL 18 rejects updates if the replica identity has an unpublished generated column.
  const generated = version >= 18 ? ", publish_generated_columns = stored" : "";
  const list = tables.map(({ sqlName }) => `ONLY ${sqlName}`).join(", ");
  const statement = `CREATE PUBLICATION ${quoteName(name)} FOR TABLE ${list} WITH (publish_via_partition_root = true${generated})`;
  try {
    await sql.command(`${statement}; COMMENT ON PUBLICATION ${quoteName(name)} IS ${MARK}`);
  } catch (error) {
    if (sqlStateOf(error) !== INSUFFICIENT_PRIVILEGE) throw error;
    throw setupError(sql, `cannot create its publication: ${reasonOf(error)}`, [statement]);
  }
}

/** Drops the publication if `publish` created it. */
export async function unpublish(sql: Session, name: string): Promise<void> {
  const marked = await sql.select(`SELECT FROM pg_publication
    WHERE pubname = ${quoteText(name)} AND obj_description(oid, 'pg_publication') = ${MARK}`);
  if (marked.length > 0) await sql.command(`DROP PUBLICATION IF EXISTS ${quoteName(name)}`);
}

/** Returns the columns and rows of a table that the publication covers. */
export async function describePublished(
  sql: Session,
  name: string,
  table: Table,
  version: number,
): Promise<PublishedTable> {
  const [found] = await sql.select<Omit<PublishedTable, keyof Table>[]>(`
    SELECT rowfilter AS filter, ${membershipOf(name)} AS membership,
      (SELECT json_object_agg(attname, atttypid::int8 ORDER BY attnum) FROM pg_attribute
        WHERE attrelid = c.oid AND attname = ANY(attnames)
          AND (attgenerated = '' OR ${version >= 18})) AS types
    FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
      JOIN pg_publication_tables ON schemaname = nspname AND tablename = relname
    WHERE c.oid = ${table.oid} AND pubname = ${quoteText(name)}`);
  if (!found?.membership)
    throw setupError(sql, `no longer finds ${table.name} in the publication ${name}`);
  return { ...table, ...found, key: table.key.filter((key) => Object.hasOwn(found.types, key)) };
}

/** The server sends no message when a table is dropped, replaced or unpublished. */
export async function checkStillPublished(
  sql: Session,
  name: string,
  { slot, tables }: ChangesPosition,
): Promise<void> {
  const found = await sql.select<Pick<TrackedTable, "oid" | "membership">[]>(`
    SELECT c.oid::int8, ${membershipOf(name)} AS membership
    FROM unnest(ARRAY[${tables.map((table) => quoteText(table.name)).join()}])
      WITH ORDINALITY names (name, place) LEFT JOIN pg_class c ON c.oid = to_regclass(name)
    ORDER BY place`);
  for (const [at, table] of tables.entries()) {
    if (found[at]?.oid !== table.oid)
      throw positionLost(slot, `the table ${table.name} was dropped, renamed or replaced`);
    if (found[at].membership !== table.membership)
      throw positionLost(slot, `the publication ${name} was dropped or changed for ${table.name}`);
  }
}

/** SQL for the `membership` of the `pg_class` row `c`. It is null if changes are left out. */
function membershipOf(name: string): string {
  return `(SELECT concat_ws('/', p.oid,
      (SELECT oid FROM pg_publication_rel WHERE prpubid = p.oid AND prrelid = c.oid),
      (SELECT oid FROM pg_publication_namespace WHERE pnpubid = p.oid AND pnnspid = c.relnamespace))
    FROM pg_publication p WHERE p.pubname = ${quoteText(name)} AND ${ALL_OPERATIONS}
      AND c.relpersistence = 'p' AND (pubviaroot OR c.relkind <> 'p')
      AND ${PUBLISHED_PARENT} IS NULL)`;
}
