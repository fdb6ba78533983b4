import type { Action, TriedStore } from "../calls.ts";
import type { PreparedBranch } from "../participant.ts";
import { inTransaction } from "./mysql-branch.ts";
import {
  type MysqlConnection,
  type MysqlHandle,
  type MysqlPool,
  NOW_MS,
  rowsOf,
} from "./mysql-client.ts";
import { ensureSchema } from "./mysql-tables.ts";

/** An action on a MySQL or MariaDB database. */
export type MysqlAction<Query, Execute, Input, Result> = Action<
  MysqlHandle<Query, Execute>,
  Input,
  Result
>;

/** Has TypeScript find out what an action is given, and what `try` resolves to. */
export function mysqlAction<Query, Execute, Input, Result>(
  _pool: MysqlPool<Query, Execute>,
  action: MysqlAction<Query, Execute, Input, Result>,
): MysqlAction<Query, Execute, Input, Result> {
  return action;
}

// An action's input is its own: whoever holds several knows none of them.
export type MysqlActions<Query, Execute> = Readonly<
  Record<string, MysqlAction<Query, Execute, any, unknown>>
>;

/** Made by `start` where there are actions, or by your migrations. Inputs are bytes: no client's character set spoils them. */
export const MYSQL_ACTIONS_TABLE = `create table if not exists quorate_actions (
  branch varbinary(150) primary key,
  action varchar(255) character set utf8mb4,
  input longblob,
  tried_ms bigint not null
) engine = InnoDB`;

/** Creates `quorate_actions` if it is missing. */
export async function startActions(connection: MysqlConnection): Promise<void> {
  await ensureSchema(connection, [{ name: "quorate_actions", sql: MYSQL_ACTIONS_TABLE }]);
}

/** What was tried, in `quorate_actions`. */
export function triedIn(pool: MysqlPool): TriedStore<Pick<MysqlConnection, "query" | "execute">> {
  const insert = `insert into quorate_actions (branch, action, input, tried_ms) values (?, ?, ?, ${NOW_MS})`;
  return {
    inTransaction: (work, purpose, signal) => inTransaction(pool, work, purpose, signal),
    insert: (db, name, action, input) => db.query(insert, [name, action, Buffer.from(input)]),
    lock: async (db, name, as) => {
      // Whoever looks for a row that is not there locks the gap, and two of them each other's insert. So that comes
      // first, and locks a row that is there as one who writes it.
      const refuse = `insert into quorate_actions (branch, tried_ms) values (?, ${NOW_MS})
        on duplicate key update action = action`;
      if (as === "abort") await db.query(refuse, [name]);
      const lock = "select action, input from quorate_actions where branch = ? for update";
      const [{ action, input } = {}] = await rowsOf(db, lock, [name]);
      if (typeof action !== "string") return undefined;
      return { action, input: JSON.parse(String(input)) };
    },
    remove: (db, name) => db.query("delete from quorate_actions where branch = ?", [name]),
  };
}

export async function actionsInDoubt(
  connection: MysqlConnection,
  prefix: string,
): Promise<readonly PreparedBranch[]> {
  const rows = await rowsOf(
    connection,
    `select branch, ${NOW_MS} - tried_ms as age from quorate_actions
     where action is not null and branch >= ? and left(branch, ?) = ?`,
    [prefix, Buffer.byteLength(prefix), prefix],
  );
  return rows.map(({ branch, age }) => ({ name: String(branch), ageMs: Number(age) }));
}
