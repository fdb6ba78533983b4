import type { Verdict } from "../core/coordinator.ts";
import type { Branch, Participant } from "../participant.ts";
import { TransactionsError } from "../transactions-error.ts";
import { check } from "./check.ts";
import {
  columnsOf,
  type Db,
  EXACT_MODE,
  guardTable,
  imagesOf,
  isGuarded,
  keyOf,
  OWN_MODE,
  quoted,
  startUndo,
} from "./guard.ts";
import { actionsInDoubt, startActions, triedIn } from "./mysql-actions.ts";
import { handleIn, inTransaction, LOCAL, MysqlBranch } from "./mysql-branch.ts";
import {
  type MysqlConnection,
  type MysqlHandle,
  type MysqlPool,
  NOW_MS,
  requirePool,
  rowsOf,
} from "./mysql-client.ts";
import { withConnection } from "./mysql-connections.ts";

/** A database whose tables are under triggers. */
export interface MysqlUndo<Query, Execute> extends Participant<MysqlHandle<Query, Execute>> {
  /**
   * Puts a table under them, and again when its columns have changed. It needs a primary key.
   *
   * @param table by its name, in the database of the pool
   * @throws {TransactionsError} `unsuitable`.
   */
  guard(table: string): Promise<void>;
}

/**
 * A MySQL or MariaDB database whose transactions commit at once, and are undone by what triggers have kept, if the whole
 * is rolled back. No connection waits for the others, and no XA is needed. Others read what is not decided yet; what
 * they write to the same rows is refused.
 */
export function mysqlUndo<Query, Execute>(
  pool: MysqlPool<Query, Execute>,
): MysqlUndo<Query, Execute> {
  requirePool(pool, "mysqlUndo()");
  const guarded: Definitions = new Map();
  return {
    check: () => withConnection(pool, "control", start),
    guard: (table) =>
      withConnection(pool, "completion", async (connection) => {
        await start(connection);
        await guardTable(connection, table);
      }),
    begin: (name, isLast) => UndoBranch.of(pool, name, guarded, isLast),
    handle: handleIn<Query, Execute>,
    finish: (name, as) => finish(pool, name, as),
    inDoubt: (prefix) => actionsInDoubt(pool, prefix),
  };
}

/** With all that hangs on it. */
const FORGET = "delete from quorate_actions where branch = ?";

/**
 * The tables that this session may have written, by the locks that it has, and whether triggers have kept something.
 * Each kind of server runs its own part of this.
 */
const WRITTEN = `select distinct l.name, l.db = database() as is_here, exists (
    select 1 from quorate_undo where branch = @quorate_branch and relation = l.name and l.db = database()
  ) as is_kept
  from (select
    /*M! table_schema as db, table_name as name from information_schema.metadata_lock_info
         where thread_id = connection_id() and lock_mode = 'MDL_SHARED_WRITE' */
    /*!80016 object_schema as db, object_name as name from performance_schema.metadata_locks
         where owner_thread_id = ps_current_thread_id() and lock_type = 'SHARED_WRITE' */
  ) l where left(l.name, 8) <> 'quorate_'`;

/** How tables were defined when they were found to be under triggers, by their names: to ask that again takes long. */
type Definitions = Map<string, string>;

/** Its promise is a commit, with what it takes to undo that. */
class UndoBranch extends MysqlBranch {
  #guarded: Definitions = new Map();

  static async of(
    pool: MysqlPool,
    name: string,
    guarded: Definitions,
    isLast?: (branch: Branch) => boolean,
  ): Promise<UndoBranch> {
    const branch = await UndoBranch.begin(pool, async () => {
      return { ...LOCAL, end: "set @quorate_branch = null" };
    });
    // What commits with the decision is never undone: the triggers have nothing to keep.
    if (isLast?.(branch)) return branch;
    branch.#guarded = guarded;
    try {
      await branch.run("query", ["set @quorate_branch = ?", [name]]);
      // Refuses to go on when somebody has undone this branch before it was there.
      const insert = `insert into quorate_actions (branch, action, tried_ms) values (?, 'undo', ${NOW_MS})`;
      await branch.run("query", [insert, [name]]);
    } catch (error) {
      await branch.rollback();
      throw error;
    }
    return branch;
  }

  override async prepare(): Promise<void> {
    try {
      await this.#requireTriggers();
    } catch (error) {
      await this.rollback();
      throw error;
    }
    await super.prepare();
  }

  async #requireTriggers(): Promise<void> {
    const db = handleIn((work) => work(this)) as unknown as Db;
    for (const { name, is_here: isHere, is_kept: isKept } of await rowsOf(db, WRITTEN)) {
      const table = String(name);
      const definition = Number(isKept) === 1 ? await definitionOf(db, table) : undefined;
      if (definition !== undefined && this.#guarded.get(table) === definition) continue;
      if (Number(isHere) !== 1 || !(await isGuarded(db, table))) {
        const message = `${table}: not under triggers, or not as it is now, and so cannot be undone`;
        throw new TransactionsError("unsuitable", message);
      }
      if (definition !== undefined) this.#guarded.set(table, definition);
    }
  }
}

/** Of a table, and of that where its rows are kept. */
async function definitionOf(db: Db, table: string): Promise<string> {
  const [own] = await rowsOf(db, `show create table ${quoted(table)}`);
  const [kept] = await rowsOf(db, `show create table ${imagesOf(table)}`);
  return JSON.stringify([own, kept]).replaceAll(/ AUTO_INCREMENT=\d+/g, "");
}

async function start(connection: MysqlConnection): Promise<void> {
  await check(connection);
  await startActions(connection);
  await startUndo(connection);
  await rowsOf(connection, WRITTEN).catch((error: Error) => {
    const message = `it cannot be seen which tables a transaction writes (${error.message})`;
    const todo =
      "in MariaDB, install soname 'metadata_lock_info'; in MySQL, grant select on performance_schema.*";
    throw new TransactionsError("unsuitable", `${message}: ${todo}`);
  });
}

/** In one transaction: so once, however often it is called. */
async function finish(pool: MysqlPool, name: string, as: Verdict): Promise<void> {
  if (as === "commit") {
    await withConnection(pool, "control", (connection) => connection.query(FORGET, [name]));
    return;
  }
  await inTransaction(
    pool,
    async (db) => {
      if (!(await triedIn(pool).lock(db, name, as))) return;
      const tables = new Map<string, Written>();
      const steps = "select * from quorate_undo where branch = ? order by number desc";
      for (const { number, relation, kind } of await rowsOf(db, steps, [name])) {
        const table = String(relation);
        const written = tables.get(table) ?? (await writtenTable(db, table));
        tables.set(table, written);
        await undo(db, written, Number(number), String(kind));
      }
      await db.query(FORGET, [name]);
    },
    "completion",
    undefined,
    async (connection) => {
      await connection.query(EXACT_MODE);
      await connection.query("set @quorate_branch = 'undo'"); // the triggers keep nothing of this
      return { ...LOCAL, end: OWN_MODE };
    },
  );
}

/** A table, with the names of its columns as SQL has them. */
interface Written {
  readonly table: string;
  readonly columns: readonly string[];
  readonly key: readonly string[];
}

async function writtenTable(db: Db, table: string): Promise<Written> {
  const columns = (await columnsOf(db, table)).map(({ name }) => quoted(name));
  return { table, columns, key: (await keyOf(db, table)).map(quoted) };
}

/** One write of a row. They are undone from the last to the first, so each finds what it has left. */
async function undo(db: Db, written: Written, number: number, kind: string): Promise<void> {
  const { table, columns, key } = written;
  const row = `${quoted(table)} t`;
  const image = (side: string) =>
    `${imagesOf(table)} ${side} on ${side}.quorate_number = ${number} and ${side}.quorate_side = '${side}'`;
  const withKeyOf = (side: string) =>
    `${image(side)} and ${key.map((name) => `t.${name} = ${side}.${name}`).join(" and ")}`;
  // Texts that a collation takes for the same may differ.
  const isAs = (side: string, name: string) =>
    `t.${name} <=> ${side}.${name} and hex(t.${name}) <=> hex(${side}.${name})`;
  const require = async (images: string, same: (name: string) => string): Promise<void> => {
    const conditions = columns.map((name) => `(${same(name)})`).join(" and ");
    const look = `select 1 from ${row} join ${images} where ${conditions} for update`;
    if ((await rowsOf(db, look)).length === 1) return;
    throw new Error(`a row of ${table} has changed past its triggers since it was written`);
  };

  if (kind === "insert") {
    await require(withKeyOf("new"), (name) => isAs("new", name));
    await db.query(`delete t from ${row} join ${withKeyOf("new")}`);
    return;
  }
  if (kind === "update") {
    const both = `${withKeyOf("new")} join ${image("old")}`;
    // MariaDB tells triggers of a new `on update current_timestamp`, also when it has left the row as it was.
    await require(both, (name) => `${isAs("new", name)} or ${isAs("old", name)}`);
    const set = columns.map((name) => `t.${name} = old.${name}`).join(", ");
    await db.query(`update ${row} join ${both} set ${set}`);
  } else {
    const all = columns.join(", ");
    await db.query(`insert into ${quoted(table)} (${all})
      select ${all} from ${imagesOf(table)} where quorate_number = ${number}`);
  }
  await require(withKeyOf("old"), (name) => isAs("old", name));
}
