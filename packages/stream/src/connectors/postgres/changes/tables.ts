// Checks that the server, the user and the tables are fit for logical replication.
import { emitWarning } from "@quorate/runtime/internal";
import { StreamError } from "../../../base/stream-error.ts";
import { quoteText } from "../quote-text.ts";
import { INSUFFICIENT_PRIVILEGE, type Session, sqlStateOf } from "./session.ts";

export interface Table {
  /** The name in the `tables` option. */
  readonly name: string;
  readonly oid: number;
  /** The qualified and quoted name. */
  readonly sqlName: string;
  readonly isPartitioned: boolean;
  /** The columns of the primary key. Empty if there is none. */
  readonly key: readonly string[];
}

interface TableFacts extends Table {
  readonly isTable: boolean;
  readonly virtualColumn: string | null;
  /** The generated columns, if the server cannot publish them. */
  readonly unpublished: readonly string[];
  /** The statements that must run before the table can be read. */
  readonly fixes: readonly string[];
}

export function setupError(
  { caller }: Pick<Session, "caller">,
  problem: string,
  fixes: readonly string[] = [],
): StreamError {
  const advice = fixes.length > 0 ? `. Run: ${fixes.join("; ")};` : "";
  return new StreamError("invalid-option", `${caller} ${problem}${advice}`);
}

/** Returns the server's major version. */
export async function checkServer(sql: Session, needsFailover = false): Promise<number> {
  const [{ version, level, isStandby }] = await sql.select<
    [{ version: number; level: string; isStandby: boolean }]
  >(`SELECT current_setting('server_version_num')::int / 10000 AS version,
       current_setting('wal_level') AS level, pg_is_in_recovery() AS "isStandby"`);
  if (version < 15)
    throw setupError(sql, `needs PostgreSQL 15 or later, but the server is ${version}`);
  if (version < 17 && needsFailover)
    throw setupError(
      sql,
      `needs PostgreSQL 17 or later for failover, but the server is ${version}`,
    );
  if (isStandby)
    throw new StreamError("unavailable", "the server is a standby. Connect to the primary");
  if (level === "logical") return version;
  const problem = `needs wal_level to be logical, not ${level}, which takes a server restart`;
  throw setupError(sql, problem, ["ALTER SYSTEM SET wal_level = logical"]);
}

/**
 * Resolves the names as a query would, and checks that whole rows can be read from the tables. It
 * must pass before any of them is published, because PostgreSQL rejects updates and deletes on a
 * published table without a usable replica identity.
 */
export async function checkTables(
  sql: Session,
  names: readonly string[],
  warn: typeof emitWarning = emitWarning,
): Promise<readonly Table[]> {
  const tables = await sql
    .select<TableFacts[]>(`
    SELECT name, c.oid::int8, "sqlName", relkind IN ('r', 'p') AS "isTable",
      relkind = 'p' AS "isPartitioned",
      ARRAY(SELECT attname FROM pg_attribute WHERE attrelid = c.oid AND attnum = ANY(conkey)) AS key,
      (SELECT min(attname) FROM pg_attribute
        WHERE attrelid = c.oid AND attgenerated = 'v' AND NOT attisdropped) AS "virtualColumn",
      ARRAY(SELECT attname FROM pg_attribute WHERE attrelid = c.oid AND attgenerated = 's'
        AND NOT attisdropped AND current_setting('server_version_num')::int < 180000) AS unpublished,
      ARRAY(
        SELECT format('ALTER TABLE %s %s', part.oid::regclass, action)
          FROM pg_class part, LATERAL (VALUES
            (part.relreplident <> 'f', 'REPLICA IDENTITY FULL'),
            (part.relpersistence = 'u', 'SET LOGGED')) actions (is_needed, action)
          WHERE is_needed AND part.oid IN
            (SELECT c.oid UNION SELECT relid FROM pg_partition_tree(c.oid) WHERE isleaf)
        UNION ALL SELECT format('GRANT SELECT ON %s TO %I', "sqlName", session_user)
          WHERE NOT has_table_privilege(session_user, c.oid, 'SELECT')
        UNION ALL SELECT format('ALTER ROLE %I BYPASSRLS', session_user)
          WHERE row_security_active(c.oid)) AS fixes
    FROM unnest(ARRAY[${names.map(quoteText).join()}]) WITH ORDINALITY names (name, place)
      LEFT JOIN pg_class c ON c.oid = to_regclass(name)
      LEFT JOIN pg_constraint ON conrelid = c.oid AND contype = 'p',
      concat(relnamespace::regnamespace, '.', quote_ident(relname)) "sqlName"
    ORDER BY place`)
    .catch(async (error: unknown) => {
      if (sqlStateOf(error) !== INSUFFICIENT_PRIVILEGE) throw error;
      const grants = await sql.select<{ fix: string }[]>(`
        SELECT DISTINCT format('GRANT USAGE ON SCHEMA %I TO %I', nspname, current_user) AS fix
        FROM unnest(ARRAY[${names.map(quoteText).join()}]) name
          JOIN pg_namespace n ON nspname = (parse_ident(name))[1]
        WHERE NOT has_schema_privilege(n.oid, 'USAGE')`);
      throw setupError(
        sql,
        "cannot look up the tables",
        grants.map(({ fix }) => fix),
      );
    });
  for (const table of tables) {
    const { name, oid, isTable, virtualColumn } = table;
    if (!isTable)
      throw setupError(
        sql,
        `found no table named ${name}. ${(await otherSpelling(sql, name)) ?? "Create it, or correct tables"}`,
      );
    if (tables.find((other) => other.oid === oid) !== table)
      throw setupError(sql, `has the table ${name} twice in tables`);
    if (virtualColumn) {
      throw setupError(
        sql,
        `cannot publish ${name}, because PostgreSQL would then reject its updates and deletes. ` +
          `Replace its virtual column ${virtualColumn} with a STORED one`,
      );
    }
    for (const column of table.unpublished) {
      const message = `the rows of ${name} do not have the generated column ${column}, which needs PostgreSQL 18. Compute it in the pipeline`;
      warn("QUORATE_STREAM_MISSING_COLUMN", message, { table: name, column });
    }
  }
  const fixes = new Set(tables.flatMap((table) => table.fixes));
  if (fixes.size > 0) throw setupError(sql, "cannot read whole rows from the tables", [...fixes]);
  return tables;
}

/** Describes a table that inherits from one of `tables` without being among them, if there is one. */
export async function unlistedChild(
  sql: Session,
  tables: readonly Pick<Table, "oid">[],
): Promise<string | undefined> {
  const oids = tables.map(({ oid }) => oid).join();
  const [found] = await sql.select<{ child: string; parent: string }[]>(`
    SELECT inhrelid::regclass AS child, inhparent::regclass AS parent
    FROM pg_inherits JOIN pg_class c ON c.oid = inhparent
    WHERE relkind = 'r' AND inhparent IN (${oids}) AND inhrelid NOT IN (${oids})`);
  return found && `${found.child}, which inherits from ${found.parent}`;
}

/** Advises how to name a table that has capital letters, or is not on the search path. */
export async function otherSpelling(sql: Session, name: string): Promise<string | undefined> {
  const [found] = await sql.select<{ sqlName: string }[]>(`
    SELECT oid::regclass AS "sqlName" FROM pg_class
    WHERE relkind IN ('r', 'p') AND relname = ${quoteText(name.split(".").at(-1)!)}
    ORDER BY pg_table_is_visible(oid) DESC`);
  return found && `If you mean the table ${found.sqlName}, name it '${found.sqlName}'`;
}

/** Returns the OIDs of the types that a domain can be based on, without every table's row type. */
export async function readBaseTypes(sql: Session): Promise<ReadonlyMap<string, number>> {
  const types = await sql.select<{ name: string; oid: number }[]>(`
    SELECT nspname || '.' || typname AS name, t.oid::int8
    FROM pg_type t JOIN pg_namespace n ON n.oid = typnamespace
    WHERE nspname = 'pg_catalog' OR typcategory NOT IN ('A', 'C')
      OR t.oid IN (SELECT typbasetype FROM pg_type)`);
  return new Map(types.map(({ name, oid }) => [name, oid]));
}
