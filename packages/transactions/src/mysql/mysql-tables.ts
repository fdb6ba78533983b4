/** Creates and prunes the tables of this package. */
import { messageOf } from "@quorate/runtime/options/internal";
import { prefixMatcher } from "../prefix-matcher.ts";
import { TransactionsError } from "../transactions-error.ts";
import { quoted } from "./catalog.ts";
import { errorNumberOf, type MysqlConnection, type MysqlPool, rowsOf } from "./mysql-client.ts";
import { connectionsOf, withConnection } from "./mysql-connections.ts";

/** A table or stored routine, and the statement that creates it. */
export interface SchemaObject {
  readonly name: string;
  readonly sql: string;
}

type Privilege = "select" | "insert" | "update" | "delete";

/** Access to a table, or to a column, is denied. */
const DENIED: readonly unknown[] = [1142, 1143];
/** Keys that one step of `deleteOld` reads. */
const BATCH_KEYS = 1_000;

/**
 * Creates those of `objects` that are missing, in order. Needs no DDL privilege if all exist.
 *
 * @throws {TransactionsError} `unsuitable` if one is missing and cannot be created, or if a table
 * cannot roll back.
 */
export async function ensureSchema(
  connection: MysqlConnection,
  objects: readonly SchemaObject[],
): Promise<void> {
  const names = objects.map(({ name }) => name);
  const rows = await rowsOf(
    connection,
    `select table_name as name, engine as engine from information_schema.tables
       where table_schema = database() and table_name in (?)
     union all select routine_name, null from information_schema.routines
       where routine_schema = database() and routine_name in (?)`,
    [names, names],
  );
  for (const { name, sql } of objects) {
    const found = rows.find((row) => String(row["name"]) === name);
    if (!found) await create(connection, name, sql);
    const engine = found?.["engine"];
    if (typeof engine === "string" && engine !== "InnoDB") {
      const message = `${name} uses ${engine}; run "alter table ${name} engine = InnoDB"`;
      throw new TransactionsError("unsuitable", message);
    }
  }
}

async function create(connection: MysqlConnection, name: string, sql: string): Promise<void> {
  try {
    await connection.query(sql);
  } catch (cause) {
    if (errorNumberOf(cause) === undefined) throw cause;
    throw new TransactionsError(
      "unsuitable",
      `${name} is missing or not accessible, and cannot be created (${messageOf(cause)}); ` +
        'run the SQL that "quorate-transactions schema" prints, and grant this user access to it',
      { cause },
    );
  }
}

/**
 * Verifies the user's privileges on a table. `EXPLAIN` needs the same ones as its statement, and
 * unlike the catalog it accounts for roles and wildcards.
 *
 * @param column Any column of the table.
 * @throws {TransactionsError} `unsuitable`, with the missing grant.
 */
export async function requirePrivileges(
  connection: MysqlConnection,
  table: string,
  column: string,
  privileges: readonly Privilege[],
): Promise<void> {
  const statements = {
    select: `select ${column} from ${table} where false`,
    insert: `insert into ${table} (${column}) select '' from dual where false`,
    update: `update ${table} set ${column} = '' where false`,
    delete: `delete from ${table} where false`,
  };
  const missing: Privilege[] = [];
  for (const privilege of privileges) {
    await connection.query(`explain ${statements[privilege]}`).catch((error: unknown) => {
      if (errorNumberOf(error) === undefined) throw error;
      // The server checks privileges first, so another error means that the user has this one.
      if (DENIED.includes(errorNumberOf(error))) missing.push(privilege);
    });
  }
  if (missing.length === 0) return;
  const [row] = await rowsOf(connection, "select database() as db, current_user() as account");
  const account = String(row?.["account"]).replace(/^(.*)@(.*)$/s, "'$1'@'$2'");
  const grant = `grant ${missing.join(", ")} on ${quoted(String(row?.["db"]))}.${table} to ${account}`;
  throw new TransactionsError("unsuitable", `the pool's user needs privileges: ${grant}`);
}

/** Returns the bounds for `key >= ? and key < ?`. The byte 0xff does not occur in UTF-8. */
export function rangeOf(prefix: string): readonly [Buffer, Buffer] {
  const from = Buffer.from(prefix);
  return [from, Buffer.concat([from, Buffer.of(0xff)])];
}

/** The rows that `deleteOld` deletes. */
interface OldRows {
  readonly table: string;
  /** The primary key, a binary column. */
  readonly key: string;
  readonly prefix: string;
  /** An SQL condition. */
  readonly isOld: string;
  /** Prefixes of keys to retain. */
  readonly except?: readonly string[];
}

/**
 * Deletes rows in one pass over the primary key, and releases the connection between batches. It
 * reads first and deletes by key, because a searching DELETE locks every row and gap it passes.
 */
export async function deleteOld(pool: MysqlPool, rows: OldRows): Promise<void> {
  const { key, isOld, except = [] } = rows;
  const [first, end] = rangeOf(rows.prefix);
  const isRetained = prefixMatcher(except);
  const deleteBatch = async (connection: MysqlConnection, from: Buffer) => {
    const table = connectionsOf(pool).table(rows.table);
    const batch = await rowsOf(
      connection,
      `select hex(${key}) as id, ${isOld} as is_old from ${table}
       where ${key} >= ? and ${key} < ? order by ${key} limit ${BATCH_KEYS}`,
      [from, end],
    );
    const keys = batch.map(({ id }) => Buffer.from(String(id), "hex"));
    const old = keys.filter((id, at) => Number(batch[at]?.["is_old"]) && !isRetained(String(id)));
    if (old.length > 0) {
      // Only the multi-table form takes an index hint. The key may have been written again since.
      const source = `${table} force index (primary)`;
      await connection.query(`delete ${table} from ${source} where ${key} in (?) and ${isOld}`, [
        old,
      ]);
    }
    const last = keys[BATCH_KEYS - 1];
    return last && Buffer.concat([last, Buffer.of(0)]);
  };
  for (let next: Buffer | undefined = first; next;) {
    const from: Buffer = next;
    next = await withConnection(pool, "control", (connection) => deleteBatch(connection, from));
  }
}
