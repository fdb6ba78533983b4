/** Reads table definitions and metadata locks from the server, for `mysqlUndo`. */
import { type MysqlConnection, NO_LIMIT, type Row, rowsOf } from "./mysql-client.ts";

export type Db = Pick<MysqlConnection, "query">;

export interface Column {
  readonly name: string;
  /** The type without its parameters, such as `varchar`. */
  readonly dataType: string;
  /** The full type, such as `varchar(20)`. */
  readonly type: string;
  readonly collation: string | undefined;
  readonly isNullable: boolean;
  /** The expression of a generated column, and otherwise empty. */
  readonly expression: string;
}

export interface KeyPart {
  readonly column: Column;
  /** The length of an indexed prefix, or 0 for the whole value. */
  readonly length: number;
}

/** A table in the connection's database. */
export interface Table {
  /** The server's spelling, which may differ in case from the requested name. */
  readonly name: string;
  readonly type: string;
  readonly engine: string;
  readonly columns: readonly Column[];
  /** By index name, including `PRIMARY`. Keys on expressions are omitted. */
  readonly uniqueKeys: ReadonlyMap<string, readonly KeyPart[]>;
}

export interface Trigger {
  readonly name: string;
  /** `insert`, `update` or `delete`. */
  readonly event: string;
  /** `undefined` if the server hides it from this user. */
  readonly body: string | undefined;
  readonly createdAt: string;
}

export interface TableName {
  readonly database: string;
  readonly table: string;
  /** Whether the table is in the connection's database. */
  readonly isLocal: boolean;
}

export interface Written {
  readonly tables: readonly TableName[];
  /** The session's `@quorate_branch`. */
  readonly branch: string | undefined;
  /** The result of the `count` query, if one was given. */
  readonly count: number;
}

export interface ForeignKey {
  readonly name: string;
  readonly child: TableName;
  readonly parent: TableName;
  readonly columns: readonly { readonly child: string; readonly parent: string }[];
  /** Whether the key changes child rows (cascade, set null) instead of restricting. */
  readonly cascades: boolean;
}

const SYSTEM_DATABASES = "('information_schema', 'mysql', 'performance_schema', 'sys')";

/**
 * The server shows triggers only to users who may create them, and foreign keys only to users of
 * the child table. These queries therefore run in procedures with their definer's privileges.
 */
const PRIVILEGED_QUERIES = {
  quorate_triggers: (table: string) => `select trigger_name as name,
      event_manipulation as event, action_statement as body, cast(created as char) as created
    from information_schema.triggers
    where event_object_schema = database() and event_object_table = ${table} order by 1`,
  quorate_foreign_keys: (table: string) => `select r.constraint_name as name,
      k.table_schema as child_db, k.table_name as child, k.column_name as child_column,
      k.referenced_table_schema as parent_db, k.referenced_table_name as parent,
      k.referenced_column_name as parent_column, database() as db,
      r.delete_rule not in ('RESTRICT', 'NO ACTION')
        or r.update_rule not in ('RESTRICT', 'NO ACTION') as cascades
    from information_schema.referential_constraints r join information_schema.key_column_usage k
      on k.table_schema = r.constraint_schema and k.table_name = r.table_name
        and k.constraint_name = r.constraint_name and k.referenced_table_name is not null
    where r.constraint_schema not in ${SYSTEM_DATABASES} and k.table_schema not in ${SYSTEM_DATABASES}
      and (r.constraint_schema = database() and r.table_name = ${table}
        or r.unique_constraint_schema = database() and r.referenced_table_name = ${table})
    order by k.ordinal_position`,
};

/** The statements that create the procedures, by name. */
export const CATALOG_PROCEDURES: ReadonlyMap<string, string> = new Map(
  Object.entries(PRIVILEGED_QUERIES).map(([name, query]) => [
    name,
    `create procedure if not exists ${name}(
    relation varchar(64) character set utf8mb3 collate utf8mb3_bin
  ) reads sql data sql security definer ${query("relation")}`,
  ]),
);

/**
 * A subquery for the tables on which this session holds a write metadata lock. MariaDB executes
 * only the first SQL comment, and MySQL only the second.
 */
const WRITE_LOCKS = `(select
    /*M! table_schema as db, table_name as name from information_schema.metadata_lock_info
         where thread_id = connection_id() and lock_mode = 'MDL_SHARED_WRITE' */
    /*!80016 object_schema as db, object_name as name from performance_schema.metadata_locks
         where owner_thread_id = ps_current_thread_id() and left(lock_type, 12) = 'SHARED_WRITE' */
  ) locks`;

/** Reads the triggers and foreign keys of one database, with the most privileges available. */
export class Catalog {
  /** A database of an earlier version has no procedures until `start` or a migration adds them. */
  #hasProcedures = false;

  /** Returns whether this user can call the procedures. */
  async hasProcedures(db: Db): Promise<boolean> {
    if (this.#hasProcedures) return true;
    const [found] = await rowsOf(
      db,
      `select count(*) as count from information_schema.routines
       where routine_schema = database() and routine_name in (?)`,
      [[...CATALOG_PROCEDURES.keys()]],
    );
    this.#hasProcedures = Number(found?.["count"]) === CATALOG_PROCEDURES.size;
    return this.#hasProcedures;
  }

  async triggers(db: Db, table: string): Promise<readonly Trigger[]> {
    const rows = await this.#query(db, "quorate_triggers", table);
    return rows.map(({ name, event, body, created }) => ({
      name: String(name),
      event: String(event).toLowerCase(),
      body: optionalText(body),
      createdAt: String(created),
    }));
  }

  /** Returns the foreign keys from and to `table`. MariaDB opens every table to find them. */
  async foreignKeys(db: Db, table: string): Promise<readonly ForeignKey[]> {
    const keys = new Map<string, ForeignKey>();
    for (const row of await this.#query(db, "quorate_foreign_keys", table)) {
      const text = (field: string): string => String(row[field]);
      const tableName = (side: string): TableName => ({
        database: text(`${side}_db`),
        table: text(side),
        isLocal: text(`${side}_db`) === text("db"),
      });
      const id = JSON.stringify([tableName("child"), text("name")]);
      const column = { child: text("child_column"), parent: text("parent_column") };
      const columns = keys.get(id)?.columns ?? [];
      // Tables whose names differ only in case repeat each other's rows in MariaDB.
      if (columns.some(({ child }) => child === column.child)) continue;
      keys.set(id, {
        name: text("name"),
        child: tableName("child"),
        parent: tableName("parent"),
        columns: [...columns, column],
        cascades: Number(row["cascades"]) === 1,
      });
    }
    return [...keys.values()].filter(
      (key) => isTable(key.child, table) || isTable(key.parent, table),
    );
  }

  async #query(
    db: Db,
    procedure: keyof typeof PRIVILEGED_QUERIES,
    table: string,
  ): Promise<readonly Row[]> {
    if (!(await this.hasProcedures(db))) {
      return rowsOf(db, `${PRIVILEGED_QUERIES[procedure](lookupName(table))} ${NO_LIMIT}`);
    }
    const [rows] = await rowsOf(db, `call ${procedure}(${lookupName(table)})`);
    return rows as unknown as readonly Row[];
  }
}

/** Returns `undefined` if the table does not exist or this user has no access to it. */
export async function describeTable(db: Db, name: string): Promise<Table | undefined> {
  const where = `where table_schema = database() and table_name = ${lookupName(name)}`;
  const [table] = await rowsOf(
    db,
    `select table_name as name, table_type as type, engine as engine
     from information_schema.tables ${where}`,
  );
  if (!table) return undefined;
  const columnRows = await rowsOf(
    db,
    `select column_name as name, data_type as data_type, column_type as type,
       collation_name as collation, is_nullable as nullable, generation_expression as expression
     from information_schema.columns ${where} order by ordinal_position ${NO_LIMIT}`,
  );
  const columns = columnRows.map((row) => ({
    name: String(row["name"]),
    dataType: String(row["data_type"]),
    type: String(row["type"]),
    collation: optionalText(row["collation"]),
    isNullable: String(row["nullable"]) === "YES",
    expression: optionalText(row["expression"]) ?? "",
  }));
  const keyRows = await rowsOf(
    db,
    `select index_name as key_name, column_name as name, sub_part as length
     from information_schema.statistics ${where} and non_unique = 0
     order by index_name, seq_in_index ${NO_LIMIT}`,
  );
  const uniqueKeys = new Map<string, KeyPart[]>();
  const onExpressions: string[] = [];
  for (const row of keyRows) {
    const key = String(row["key_name"]);
    const column = columnNamed(columns, optionalText(row["name"]) ?? "");
    const parts = uniqueKeys.get(key) ?? [];
    if (column) uniqueKeys.set(key, [...parts, { column, length: Number(row["length"]) }]);
    else onExpressions.push(key);
  }
  for (const key of onExpressions) uniqueKeys.delete(key);
  return {
    name: String(table["name"]),
    type: String(table["type"]),
    engine: String(table["engine"]),
    columns,
    uniqueKeys,
  };
}

/** Returns the table's CREATE TABLE statement without its auto-increment counter. This is fast. */
export async function definitionOf(db: Db, table: string): Promise<string> {
  const rows = await rowsOf(db, `show create table ${quoted(table)}`);
  return Object.values(rows[0] ?? {})
    .join(" ")
    .replace(/ AUTO_INCREMENT=\d+/, "");
}

/** Lists the tables in the connection's database whose names start with `prefix`. */
export async function tablesStartingWith(db: Db, prefix: string): Promise<readonly string[]> {
  const rows = await rowsOf(
    db,
    `select table_name as name from information_schema.tables
     where table_schema = database() and left(table_name, ?) = ? ${NO_LIMIT}`,
    [prefix.length, prefix],
  );
  return rows.map(({ name }) => String(name));
}

/**
 * Returns the tables that the current transaction may have written, including through cascades and
 * triggers. Its metadata locks reveal them, and also prevent changes to their definitions.
 *
 * @param count A query for one number, which is read in the same round trip.
 */
export async function writtenTables(db: Db, count = "select 0"): Promise<Written> {
  const rows = await rowsOf(
    db,
    `select distinct db, name, db = database() as is_local, @quorate_branch as branch,
       (${count}) as count from ${WRITE_LOCKS} ${NO_LIMIT}`,
  );
  const tables = rows.map((row) => ({
    database: String(row["db"]),
    table: String(row["name"]),
    isLocal: Number(row["is_local"]) === 1,
  }));
  return { tables, branch: optionalText(rows[0]?.["branch"]), count: Number(rows[0]?.["count"]) };
}

export function isTable(name: TableName, table: string): boolean {
  return name.isLocal && name.table === table;
}

/** Column names are case-insensitive. */
export function columnNamed(columns: readonly Column[], name: string): Column | undefined {
  return columns.find((column) => column.name.toLowerCase() === name.toLowerCase());
}

/** Returns the columns that are not generated. */
export function writableColumns(table: Table): readonly Column[] {
  return table.columns.filter(({ expression }) => expression === "");
}

export function primaryKeyOf(table: Table): readonly Column[] {
  return (table.uniqueKeys.get("PRIMARY") ?? []).map(({ column }) => column);
}

export function quoted(name: string): string {
  return `\`${name.replaceAll("`", "``")}\``;
}

/** Returns a string literal that means the same in every SQL mode. */
export function literal(text: string): string {
  if (!/['\\]/.test(text)) return `'${text}'`;
  return `convert(x'${Buffer.from(text).toString("hex")}' using utf8mb3)`;
}

/** Formats a name for a message, with control characters escaped. */
export function printed(name: string | TableName): string {
  if (typeof name === "string") return JSON.stringify(name);
  return printed(name.isLocal ? name.table : `${name.database}.${name.table}`);
}

/** A converted literal needs a collation to be compared with the catalog's columns. */
function lookupName(table: string): string {
  const text = literal(table);
  return text.startsWith("'") ? text : `${text} collate utf8mb3_bin`;
}

function optionalText(value: unknown): string | undefined {
  return typeof value === "string" || Buffer.isBuffer(value) ? value.toString() : undefined;
}
