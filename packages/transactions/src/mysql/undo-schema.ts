/** The tables and procedures that `mysqlUndo` needs once per database. */
import { messageOf } from "@quorate/runtime/options/internal";
import { TransactionsError } from "../transactions-error.ts";
import { type Catalog, CATALOG_PROCEDURES, writtenTables } from "./catalog.ts";
import { startActions } from "./mysql-actions.ts";
import { errorNumberOf, type MysqlConnection, rowsOf } from "./mysql-client.ts";
import { ensureSchema } from "./mysql-tables.ts";

/** Deleting a branch's row in `quorate_actions` cascades to its undo records and locks. */
const UNDO_TABLE = `create table if not exists quorate_undo (
  number bigint auto_increment primary key,
  branch varbinary(150) not null,
  relation varchar(64) character set utf8mb4 not null,
  kind enum('insert', 'update', 'delete') not null,
  foreign key (branch) references quorate_actions (branch) on delete cascade
) engine = InnoDB`;

const LOCKS_TABLE = `create table if not exists quorate_locks (
  id binary(32) primary key,
  branch varbinary(150),
  foreign key (branch) references quorate_actions (branch) on delete cascade
) engine = InnoDB`;

/**
 * Called by the triggers. It fails with a lock wait timeout (1205) if another branch holds the lock
 * `wanted`. Under repeatable read, a plain read would miss a lock that is newer than its snapshot.
 * So every writer inserts the lock, and one that is not a branch deletes it again.
 */
const LOCK_PROCEDURE = `create procedure if not exists quorate_lock(
    relation varchar(64) character set utf8mb4, wanted binary(32)
  ) modifies sql data begin
    declare holder varbinary(150);
    declare refusal varchar(128) character set utf8mb4;
    insert into quorate_locks (id, branch) values (wanted, @quorate_branch)
      on duplicate key update quorate_locks.id = quorate_locks.id;
    select branch into holder from quorate_locks where id = wanted for update;
    if holder is null then
      delete from quorate_locks where id = wanted;
    elseif not (holder <=> @quorate_branch) then
      set refusal = left(concat('a row of ', relation, ' is locked by the transaction ', holder), 128);
      signal sqlstate 'HY000' set mysql_errno = 1205, message_text = refusal;
    end if;
  end`;

const PROCEDURES = [LOCK_PROCEDURE, ...CATALOG_PROCEDURES.values()];

/**
 * The statements that create the tables and procedures of `mysqlUndo`, for a migration. Run them
 * one at a time, after `MYSQL_ACTIONS_TABLE`. They can be run repeatedly.
 */
export const MYSQL_UNDO_SCHEMA: readonly string[] = [UNDO_TABLE, LOCKS_TABLE, ...PROCEDURES];

/** How long an undo or a `guard` waits for a table's metadata lock. */
const LOCK_WAIT_SECONDS = 30;
/** The errors for a missing privilege on a database, a table, the server and a routine. */
const ACCESS_DENIED: readonly unknown[] = [1044, 1142, 1227, 1370];

/**
 * Sets an SQL mode that stores any existing value unchanged, including invalid dates and a zero in
 * an auto-increment column. Triggers and procedures retain the mode in which they were created.
 * Also selects UTC, because MySQL copies timestamps through local time, which repeats an hour.
 */
export const ENTER_SESSION: string = `set @quorate_mode = @@sql_mode,
  @quorate_wait = @@lock_wait_timeout, @quorate_checks = @@foreign_key_checks,
  @quorate_zone = @@time_zone, sql_mode = 'NO_AUTO_VALUE_ON_ZERO,ALLOW_INVALID_DATES',
  lock_wait_timeout = ${LOCK_WAIT_SECONDS}, foreign_key_checks = 1, time_zone = '+00:00'`;
/** Reverts `ENTER_SESSION`. */
export const LEAVE_SESSION = `set sql_mode = @quorate_mode, lock_wait_timeout = @quorate_wait,
  foreign_key_checks = @quorate_checks, time_zone = @quorate_zone`;

/**
 * Creates what is missing. The caller must close the connection after an error.
 *
 * @throws {TransactionsError} `unsuitable`.
 */
export async function startUndo(connection: MysqlConnection, catalog: Catalog): Promise<void> {
  await startActions(connection);
  await ensureSchema(connection, [
    { name: "quorate_undo", sql: UNDO_TABLE },
    { name: "quorate_locks", sql: LOCKS_TABLE },
  ]);
  if (!(await catalog.hasProcedures(connection))) {
    await connection.query(ENTER_SESSION);
    // Only triggers must call `quorate_lock`, and the catalog can also be read directly.
    for (const sql of PROCEDURES) await ifAllowed(connection.query(sql));
    await connection.query(LEAVE_SESSION);
  }
  await requireMetadataLocks(connection);
}

/** Returns `false` if `statement` failed for lack of a privilege. */
export async function ifAllowed(statement: Promise<unknown>): Promise<boolean> {
  try {
    await statement;
    return true;
  } catch (error) {
    if (ACCESS_DENIED.includes(errorNumberOf(error))) return false;
    throw error;
  }
}

/** Returns the error for a server that does not report metadata locks. */
export function hiddenLocks(reason: string): TransactionsError {
  return new TransactionsError(
    "unsuitable",
    `cannot see which tables a transaction writes (${reason}); in MariaDB, run "install soname ` +
      "'metadata_lock_info'\"; in MySQL, enable performance_schema with its instrument " +
      "wait/lock/metadata/sql/mdl, and grant select on performance_schema.*",
  );
}

async function requireMetadataLocks(connection: MysqlConnection): Promise<void> {
  await connection.query("start transaction");
  await rowsOf(connection, "select 1 from quorate_actions where false for update");
  const { tables } = await writtenTables(connection).catch((error: unknown) => {
    throw errorNumberOf(error) === undefined ? error : hiddenLocks(messageOf(error));
  });
  await connection.query("rollback");
  if (tables.length === 0) throw hiddenLocks("the server reports no metadata locks");
}
