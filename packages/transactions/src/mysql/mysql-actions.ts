/** Actions on MySQL and MariaDB, and the table `quorate_actions` that records them. */
import type { Action, TriedStore } from "../calls.ts";
import type { PreparedBranch } from "../participant.ts";
import { pruneTombstonesIfDue, TOMBSTONE_MS } from "../pruning.ts";
import { inTransaction } from "./mysql-branch.ts";
import {
  type MysqlConnection,
  type MysqlHandle,
  type MysqlPool,
  NO_LIMIT,
  NOW_MS,
  rowsOf,
} from "./mysql-client.ts";
import { connectionsOf, withConnection } from "./mysql-connections.ts";
import { deleteOld, ensureSchema, rangeOf, requirePrivileges } from "./mysql-tables.ts";

/** An action on a MySQL or MariaDB database. */
export type MysqlAction<Query, Execute, Input, Result> = Action<
  MysqlHandle<Query, Execute>,
  Input,
  Result
>;

/** Returns `action` unchanged. Lets TypeScript infer the types of `db`, input and result. */
export function mysqlAction<Query, Execute, Input, Result>(
  _pool: MysqlPool<Query, Execute>,
  action: MysqlAction<Query, Execute, Input, Result>,
): MysqlAction<Query, Execute, Input, Result> {
  return action;
}

/** Actions by name. Each has its own input type, hence `any`. */
export type MysqlActions<Query, Execute> = Readonly<
  Record<string, MysqlAction<Query, Execute, any, unknown>>
>;

/**
 * The SQL that creates the table for actions and `mysqlUndo`, for your own migrations. Inputs are
 * stored as bytes, so a connection's character set cannot change them. The index is optional: with
 * it, recovery does not read the records of cancelled actions.
 */
export const MYSQL_ACTIONS_TABLE = `create table if not exists quorate_actions (
  branch varbinary(150) primary key,
  action varchar(255) character set utf8mb4,
  input longblob,
  tried_ms bigint not null,
  index quorate_actions_open (action(1))
) engine = InnoDB`;

const TABLE = "quorate_actions";
/** A tombstone is a row without an action. */
const IS_OLD_TOMBSTONE = `(action is null and tried_ms < ${NOW_MS} - ${TOMBSTONE_MS})`;

/** Creates `quorate_actions` if it is missing, and verifies the privileges on it. */
export async function startActions(connection: MysqlConnection): Promise<void> {
  await ensureSchema(connection, [{ name: TABLE, sql: MYSQL_ACTIONS_TABLE }]);
  await requirePrivileges(connection, TABLE, "action", ["select", "insert", "update", "delete"]);
}

/** Records the actions that have been tried in `quorate_actions`. */
export function triedIn(pool: MysqlPool): TriedStore<MysqlConnection> {
  const table = (): string => connectionsOf(pool).table(TABLE);
  return {
    inTransaction: (work, purpose, signal) => inTransaction(pool, work, purpose, signal),
    insert: (db, name, action, input) =>
      db.query(
        `insert into ${table()} (branch, action, input, tried_ms) values (?, ?, ?, ${NOW_MS})`,
        [name, action, Buffer.from(input)],
      ),
    lock: async (db, name, as) => {
      // A locking read of a missing row locks the gap, and two cancels that then insert would
      // deadlock. So the tombstone is inserted first, which also locks an existing row.
      const tombstone = `insert into ${table()} (branch, tried_ms) values (?, ${NOW_MS})
        on duplicate key update action = action`;
      if (as === "abort") await db.query(tombstone, [name]);
      const lock = `select action, input from ${table()} where branch = ? limit 1 for update`;
      const [{ action, input } = {}] = await rowsOf(db, lock, [name]);
      if (typeof action !== "string") return undefined;
      return { action, input: JSON.parse(String(input)) };
    },
    remove: (db, name) => db.query(`delete from ${table()} where branch = ?`, [name]),
  };
}

/**
 * Lists the actions that are neither confirmed nor cancelled. Recovery calls this regularly, so it
 * also starts the pruning of tombstones when that is due.
 */
export async function actionsInDoubt(
  pool: MysqlPool,
  prefix: string,
): Promise<readonly PreparedBranch[]> {
  const rows = await withConnection(pool, "control", (connection) =>
    rowsOf(
      connection,
      `select branch, ${NOW_MS} - tried_ms as age from ${connectionsOf(pool).table(TABLE)}
       where action is not null and branch >= ? and branch < ? ${NO_LIMIT}`,
      rangeOf(prefix),
    ),
  );
  pruneTombstonesIfDue(pool, () =>
    deleteOld(pool, { table: TABLE, key: "branch", prefix: "", isOld: IS_OLD_TOMBSTONE }),
  );
  return rows.map(({ branch, age }) => ({ name: String(branch), ageMs: Number(age) }));
}
