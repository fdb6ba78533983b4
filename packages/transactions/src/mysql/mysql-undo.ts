import { is } from "@quorate/runtime/options/internal";
import type { Participant } from "../participant.ts";
import { TransactionsError, validate } from "../transactions-error.ts";
import { Catalog, type Db, definitionOf, printed, type Written, writtenTables } from "./catalog.ts";
import { check } from "./check.ts";
import { isOwnName } from "./guard-sql.ts";
import { guardSql, guardTable, requireGuarded } from "./guard.ts";
import { actionsInDoubt } from "./mysql-actions.ts";
import { handleIn, LOCAL, MysqlBranch } from "./mysql-branch.ts";
import {
  isConflict,
  type MysqlConnection,
  type MysqlHandle,
  type MysqlPool,
  NOW_MS,
  requirePool,
} from "./mysql-client.ts";
import { connectionsOf, withConnection } from "./mysql-connections.ts";
import { commitBranch, undoBranch } from "./undo-finish.ts";
import { hiddenLocks, startUndo } from "./undo-schema.ts";

/**
 * The most row writes in one branch. An undo takes three round trips for each, may need two
 * attempts, and must finish within its deadline of 10 minutes.
 */
const MAX_BRANCH_WRITES = 50_000;

/** A MySQL or MariaDB participant that rolls back from an undo log. */
export interface MysqlUndo<Query, Execute, Pool = unknown> extends Participant<
  MysqlHandle<Query, Execute> & Pool
> {
  /**
   * Installs the triggers that lock and record a table's written rows. Call it for each table that
   * transactions write, and again after the table's columns or unique keys have changed. If the
   * triggers are current, it changes nothing and needs no DDL privilege.
   *
   * @param table The unquoted name of an InnoDB table with a primary key, in the pool's database.
   * @throws {TransactionsError} `unsuitable` if writes to the table could not be undone.
   */
  guard(table: string): Promise<void>;
  /**
   * Returns statements with the effect of `guard`, for a migration. Reads the table's current
   * definition and changes nothing. Run the statements one at a time on one connection, after
   * `MYSQL_UNDO_SCHEMA`.
   *
   * @throws {TransactionsError} `unsuitable` if writes to the table could not be undone.
   */
  guardSql(table: string): Promise<readonly string[]>;
}

/**
 * Creates a MySQL or MariaDB participant that needs no XA. Preparing a branch commits it, with an
 * undo log that restores its rows if the transaction aborts. Until the decision, other sessions can
 * read those rows, and their writes to them fail with `ER_LOCK_WAIT_TIMEOUT`.
 *
 * @param pool A pool of `mysql2/promise`. The handle is that of `mysql()`, without `try`.
 */
export function mysqlUndo<Query, Execute, Pool = unknown>(
  pool: MysqlPool<Query, Execute> & Pool,
): MysqlUndo<Query, Execute, Pool> {
  requirePool(pool, "mysqlUndo()");
  const catalog = new Catalog();
  const verifier = new WriteVerifier(catalog);
  const start = async (connection: MysqlConnection): Promise<void> => {
    await check(connection);
    await startUndo(connection, catalog);
  };
  return {
    check: () => withConnection(pool, "control", start),
    guard: async (table) => {
      validate.argument("table", table, is.nonEmptyString);
      await withConnection(pool, "completion", async (connection) => {
        await start(connection);
        await guardTable(connection, catalog, table);
      });
    },
    guardSql: async (table) => {
      validate.argument("table", table, is.nonEmptyString);
      return withConnection(pool, "control", (connection) => guardSql(connection, catalog, table));
    },
    begin: async (name, isLast, signal) => {
      const statements = { ...LOCAL, end: "set @quorate_branch = null" };
      const branch = await UndoBranch.begin(pool, async () => statements, signal);
      // A branch that commits together with the decision is never undone.
      if (!isLast?.(branch)) await branch.record(name, verifier);
      return branch;
    },
    handle: (use) => handleIn(use) as MysqlHandle<Query, Execute> & Pool,
    finish: (name, as) =>
      as === "commit" ? commitBranch(pool, name) : undoBranch(pool, catalog, name),
    inDoubt: (prefix) => actionsInDoubt(pool, prefix),
    isConflict,
  };
}

/** A local transaction that is prepared by committing it together with its undo log. */
class UndoBranch extends MysqlBranch {
  #verify: (() => Promise<void>) | undefined;

  /** Makes the triggers record this branch's writes. */
  async record(name: string, verifier: WriteVerifier): Promise<void> {
    const db: MysqlConnection = handleIn((work) => work(this));
    const actions = connectionsOf(this.pool).table("quorate_actions");
    const own: Db = { query: (...args) => this.sendOwn(args) };
    const writes = `select count(*) from ${connectionsOf(this.pool).table("quorate_undo")}
      where branch = x'${Buffer.from(name).toString("hex")}'`;
    // The first query goes through the handle, which waits for the application's queries.
    this.#verify = async () => verifier.verify(own, name, await writtenTables(db, writes));
    await this.#rollbackOnError(async () => {
      await db.query("set @quorate_branch = ?", [name]);
      // Fails with a duplicate key if recovery has already aborted this branch.
      await db.query(
        `insert into ${actions} (branch, action, tried_ms) values (?, 'undo', ${NOW_MS})`,
        [name],
      );
    });
  }

  override async prepare(): Promise<void> {
    if (this.#verify) await this.#rollbackOnError(this.#verify);
    await super.prepare();
  }

  async #rollbackOnError(work: () => Promise<void>): Promise<void> {
    try {
      await work();
    } catch (error) {
      await this.rollback();
      throw error;
    }
  }
}

/** Rejects a branch whose undo log may be incomplete, or is too long to apply. */
class WriteVerifier {
  readonly #catalog: Catalog;
  /** Each table's definition when it last passed `requireGuarded`, which is slow. */
  readonly #verified = new Map<string, string>();

  constructor(catalog: Catalog) {
    this.#catalog = catalog;
  }

  /** @throws {TransactionsError} `unsuitable`. */
  async verify(db: Db, name: string, { tables, branch, count }: Written): Promise<void> {
    // The branch has written at least `quorate_actions`.
    if (tables.length === 0) throw hiddenLocks("the server reports no metadata locks");
    if (branch !== name) {
      const message = "the transaction has changed @quorate_branch, so its writes cannot be undone";
      throw new TransactionsError("unsuitable", message);
    }
    if (count > MAX_BRANCH_WRITES) {
      throw new TransactionsError(
        "unsuitable",
        `the transaction has written ${count} rows, and mysqlUndo can undo at most ` +
          `${MAX_BRANCH_WRITES} in time; split it into smaller transactions`,
      );
    }
    for (const written of tables) {
      if (!written.isLocal) {
        const reason = "it is outside the pool's database; give that database its own participant";
        const message = `cannot undo writes to ${printed(written)}: ${reason}`;
        throw new TransactionsError("unsuitable", message);
      }
      if (!isOwnName(written.table)) await this.#verifyTable(db, written.table);
    }
  }

  async #verifyTable(db: Db, table: string): Promise<void> {
    const triggers = JSON.stringify(await this.#catalog.triggers(db, table));
    const definition = (await definitionOf(db, table)) + triggers;
    if (this.#verified.get(table) === definition) return;
    await requireGuarded(db, this.#catalog, table);
    this.#verified.set(table, definition);
  }
}
