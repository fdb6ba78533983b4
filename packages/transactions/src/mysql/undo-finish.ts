/** Finishes a prepared branch of `mysqlUndo`: discards its undo log, or applies it. */
import { TransactionsError } from "../transactions-error.ts";
import {
  type Catalog,
  type Db,
  definitionOf,
  isTable,
  printed,
  quoted,
  writtenTables,
} from "./catalog.ts";
import { isOwnName, type WriteKind } from "./guard-sql.ts";
import { triedIn } from "./mysql-actions.ts";
import { type MysqlPool, rowsOf } from "./mysql-client.ts";
import { connectionsOf, withConnection } from "./mysql-connections.ts";
import { blocked, lockDefinition } from "./undo-definition.ts";
import { ENTER_SESSION, LEAVE_SESSION } from "./undo-schema.ts";
import { TableUndo } from "./undo-table.ts";

/** Undo records that are read at a time. */
const BATCH_WRITES = 1_000;

/** Makes a branch's writes final and releases its locks. */
export async function commitBranch(pool: MysqlPool, name: string): Promise<void> {
  await withConnection(pool, "control", (connection) => deleteBranch(pool, connection, name));
}

/**
 * Reverts a branch's writes in one transaction, so it takes effect completely and only once. An
 * error closes the connection, which rolls back and discards the session's settings.
 *
 * @throws {TransactionsError} `unsuitable` if a row cannot be restored exactly.
 */
export async function undoBranch(pool: MysqlPool, catalog: Catalog, name: string): Promise<void> {
  await withConnection(pool, "completion", async (connection) => {
    // With this value, the triggers neither lock nor record.
    await connection.query(`${ENTER_SESSION}, @quorate_branch = 'undo'`);
    await connection.query("start transaction");
    if (await triedIn(pool).lock(connection, name, "abort")) {
      // The application may have left the connection in another database.
      await rowsOf(connection, `use ${quoted(connectionsOf(pool).database)}`);
      if (!(await tryWithoutForeignKeys(connection, catalog, name))) {
        await undoWrites(connection, catalog, name);
      }
      await deleteBranch(pool, connection, name);
    }
    await connection.query("commit");
    await connection.query(`${LEAVE_SESSION}, @quorate_branch = null`);
  });
}

/**
 * Deletes a branch's row. This cascades to its undo records, images and locks, even in a session
 * that has turned foreign key checks off. MariaDB and MySQL each execute their own SQL comment.
 */
async function deleteBranch(pool: MysqlPool, db: Db, name: string): Promise<void> {
  await db.query(
    `/*M! set statement foreign_key_checks = 1 for */ delete /*+ set_var(foreign_key_checks = on) */
     from ${connectionsOf(pool).table("quorate_actions")} where branch = ?`,
    [name],
  );
}

/**
 * Looking up foreign keys is slow in MariaDB, and most undos do not need them. So the first attempt
 * leaves them to the server, and is rolled back if it fails or may have triggered a cascade.
 */
async function tryWithoutForeignKeys(db: Db, catalog: Catalog, branch: string): Promise<boolean> {
  const partial = { triggers: catalog.triggers.bind(catalog), foreignKeys: async () => [] };
  await db.query("savepoint quorate_attempt");
  try {
    // `undoWrites` detects a cascade by its metadata lock, which reveals nothing for a table that
    // the undo has written anyway. So search the definitions of those tables for cascading keys.
    let definitions = "";
    for (const { name } of await undoWrites(db, partial, branch)) {
      definitions += await definitionOf(db, name);
    }
    if (!/ ON (DELETE|UPDATE) (CASCADE|SET)/.test(definitions)) return true;
  } catch (error) {
    if (!(error instanceof TransactionsError)) throw error;
  }
  await db.query("rollback to savepoint quorate_attempt");
  return false;
}

/** Goes from the last write to the first, so each step finds the row as its write left it. */
async function undoWrites(
  db: Db,
  catalog: Pick<Catalog, "triggers" | "foreignKeys">,
  branch: string,
): Promise<readonly TableUndo[]> {
  const tables = new Map<string, TableUndo>();
  let before = Number.MAX_SAFE_INTEGER;
  for (;;) {
    // Without the hint, MariaDB reads all the later records again for each batch.
    const records = await rowsOf(
      db,
      `select number, relation, kind from quorate_undo force index (branch)
       where branch = ? and number < ? order by number desc limit ${BATCH_WRITES}`,
      [branch, before],
    );
    for (const record of records) {
      const name = String(record["relation"]);
      const write = { number: Number(record["number"]), kind: String(record["kind"]) as WriteKind };
      const table =
        tables.get(name) ?? new TableUndo(db, await lockDefinition(db, catalog, name, write));
      tables.set(name, table);
      await table.undo(write);
      before = write.number;
    }
    if (records.length < BATCH_WRITES) break;
  }
  const undone = [...tables.values()];
  for (const table of undone) await table.verifyForeignKeys();
  await requireNoSideEffects(db, undone);
  return undone;
}

/** Detects a cascade or a trigger that the catalog hides from this user, by its metadata lock. */
async function requireNoSideEffects(db: Db, undone: readonly TableUndo[]): Promise<void> {
  // MariaDB also locks the tables that a known, disabled cascade would have reached.
  const cascadesTo = undone.flatMap((table) => table.cascadesTo);
  const other = (await writtenTables(db)).tables.find(
    (written) =>
      !isOwnName(written.table) &&
      !undone.some(({ name }) => isTable(written, name)) &&
      !cascadesTo.some(({ database }) => database === written.database),
  );
  if (!other) return;
  throw blocked(
    `the writes to ${undone.map(({ name }) => printed(name)).join(", ")}`,
    `a cascade or a trigger might also change ${printed(other)}; drop it`,
  );
}
