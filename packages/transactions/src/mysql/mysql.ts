/** The participant for MySQL and MariaDB: queries in XA transactions, and actions. */
import { pause, systemClock } from "@quorate/runtime";
import { type ActionHandle, actionsIn, DatabaseCalls } from "../calls.ts";
import type { Verdict } from "../core/coordinator.ts";
import { isCall, type Participant, type PreparedBranch } from "../participant.ts";
import { TransactionsError } from "../transactions-error.ts";
import { check, IS_DURABLE } from "./check.ts";
import { actionsInDoubt, type MysqlActions, startActions, triedIn } from "./mysql-actions.ts";
import { handleIn, MysqlBranch, type TransactionStatements } from "./mysql-branch.ts";
import {
  errorNumberOf,
  isConflict,
  type MysqlConnection,
  type MysqlHandle,
  type MysqlPool,
  NOW_MS,
  requirePool,
  rowsOf,
} from "./mysql-client.ts";
import { connectionsOf, withConnection } from "./mysql-connections.ts";
import { MAX_PARTICIPANT_CHARACTERS, type Xid, xidFrom, xidOf } from "./xid.ts";

/** `XAER_NOTA`: the branch does not exist, or the session that prepared it is still open. */
const UNKNOWN_XID = 1397;
/** `XA_RBROLLBACK`: MariaDB rolls back a read-only branch when its session ends. */
const WAS_READ_ONLY = 1402;
/** MariaDB closes a session with a prepared branch after this much idle time. */
const PREPARED_IDLE_S = 1;
/**
 * Time for a closed session to detach from its branch. While it does, MariaDB can acknowledge an
 * XA COMMIT from another session without committing. So retries are few, and start this late.
 */
const DETACH_MS = 100;
/** Retries double from `DETACH_MS` to this. Together they outlast `PREPARED_IDLE_S`. */
const MAX_RETRY_DELAY_MS = 800;

/** The handle of `mysql()`: `query` and `execute`, and `try` for its actions. */
export interface MysqlWork<Query, Execute, Actions extends MysqlActions<Query, Execute>>
  extends MysqlHandle<Query, Execute>, ActionHandle<Actions> {}

/**
 * Makes a MySQL or MariaDB database a participant, using XA. All processes with the same `name`
 * must connect to the same database, because recovery finds branches by it.
 *
 * The handle also has the pool's type, so that it can be passed to an ORM. Of the pool's methods it
 * implements `query`, `execute`, `getConnection`, `beginTransaction`, `commit` and `rollback`.
 *
 * @param actions Every process must define an action for as long as one may be in doubt.
 * @throws {TransactionsError} `invalid-option` unless `pool` is a pool of `mysql2/promise`.
 */
export function mysql<
  Query,
  Execute,
  Actions extends MysqlActions<Query, Execute> = Record<string, never>,
  Pool = unknown,
>(
  pool: MysqlPool<Query, Execute> & Pool,
  actions?: Actions,
): Participant<MysqlWork<Query, Execute, Actions> & Pool> {
  requirePool(pool, "mysql()");
  const all = (actions ?? {}) as MysqlActions<unknown, unknown>;
  const calls = new DatabaseCalls(all, triedIn(pool));
  const hasActions = Object.keys(all).length > 0;
  const xa = new XaBranches(pool);
  /**
   * The error for queries if the server cannot do XA. A participant with actions accepts such a
   * server, and rejects only queries.
   */
  let withoutXa: TransactionsError | undefined;
  return {
    check: async (name = "") => {
      if (!hasActions) requireShortName(name);
      await withConnection(pool, "control", async (connection) => {
        withoutXa = await check(connection);
        if (withoutXa && !hasActions) throw withoutXa;
        if (hasActions) await startActions(connection);
      });
    },
    begin: async (name, _isLast, signal) => {
      if (isCall(name)) return calls.begin(name, signal);
      if (withoutXa) throw withoutXa;
      return xa.begin(name, signal);
    },
    handle: (use) => {
      const handle = { ...handleIn<Query, Execute>(use), ...actionsIn<Actions>(use) };
      return handle as typeof handle & Pool;
    },
    finish: (name, as) => (isCall(name) ? calls.finish(name, as) : xa.finish(name, as)),
    inDoubt: async (prefix) => [
      ...(await xa.inDoubt(prefix)),
      ...(hasActions ? await actionsInDoubt(pool, prefix) : []),
    ],
    isConflict,
  };
}

function requireShortName(name: string): void {
  if (name.length <= MAX_PARTICIPANT_CHARACTERS) return;
  throw new TransactionsError(
    "invalid-option",
    `the participant name "${name}" is too long for an XA transaction's ID; ` +
      `use up to ${MAX_PARTICIPANT_CHARACTERS} characters`,
  );
}

/** The XA transactions of one database. */
class XaBranches {
  readonly #pool: MysqlPool;
  /** Branches of running transactions, which may have kept their connection for `finish`. */
  readonly #running = new Map<string, MysqlBranch>();

  constructor(pool: MysqlPool) {
    this.#pool = pool;
  }

  async begin(name: string, signal: AbortSignal | undefined): Promise<MysqlBranch> {
    const statementsOn = (connection: MysqlConnection) => this.#statementsFor(connection, name);
    const branch = await MysqlBranch.begin(this.#pool, statementsOn, signal);
    if (signal && !signal.aborted) {
      this.#running.set(name, branch);
      signal.addEventListener("abort", () => this.#running.delete(name), { once: true });
    }
    return branch;
  }

  async finish(name: string, as: Verdict): Promise<void> {
    if (await this.#running.get(name)?.finish(as)) return;
    // A connection that was just closed may be the one that prepared this branch. The first pass
    // then only checks whether the branch still exists; see `DETACH_MS`.
    const isDetaching = systemClock.now() - connectionsOf(this.#pool).closedAtMs < DETACH_MS;
    for (let delayMs = DETACH_MS; ; delayMs *= 2) {
      const isFinished = await withConnection(this.#pool, "control", async (connection) => {
        const xid = (await this.#recover(connection)).find((each) => each.name === name);
        if (!xid) return true;
        return isDetaching && delayMs === DETACH_MS ? false : tryToFinish(connection, xid, as);
      });
      if (isFinished) return;
      if (delayMs > MAX_RETRY_DELAY_MS) {
        const message = `${name} can be finished only once the session that prepared it is closed`;
        throw new TransactionsError("unavailable", message);
      }
      await pause(systemClock, delayMs, []);
    }
  }

  inDoubt(prefix: string): Promise<readonly PreparedBranch[]> {
    return withConnection(this.#pool, "control", async (connection) => {
      const xids = await this.#recover(connection);
      const [row] = await rowsOf(connection, `select ${NOW_MS} as now`);
      const nowMs = Number(row?.["now"]);
      return xids
        .filter(({ name }) => name.startsWith(prefix))
        .map(({ name, beganS }) => ({ name, ageMs: Math.max(0, nowMs - beganS * 1_000) }));
    });
  }

  async #statementsFor(connection: MysqlConnection, name: string): Promise<TransactionStatements> {
    const [row = {}] = await rowsOf(
      connection,
      `select ${NOW_MS} as now, ${IS_DURABLE} as is_durable, @@wait_timeout as idle_s,
         version() like '%MariaDB%' as is_mariadb limit 1`,
    );
    if (!Number(row["is_durable"])) await check(connection);
    // Rounded up, so that no branch seems older than it is.
    const beganS = Math.ceil(Number(row["now"]) / 1_000);
    const xid = xidOf({ name, database: connectionsOf(this.#pool).database, beganS });
    // On MariaDB, only the session that prepared a branch can finish it while that session is open.
    const isTimeLimited = Number(row["is_mariadb"]) === 1;
    const withTimeout = (sql: string, idleS: number): string =>
      isTimeLimited ? `begin not atomic set @@wait_timeout = ${idleS}; ${sql}; end` : sql;
    const ownIdleS = Number(row["idle_s"]);
    return {
      begin: `xa start ${xid}`,
      end: `xa end ${xid}`,
      prepare: withTimeout(`xa prepare ${xid}`, PREPARED_IDLE_S),
      commit: `xa commit ${xid} one phase`,
      rollback: `xa rollback ${xid}`,
      finish: {
        commit: withTimeout(`xa commit ${xid}`, ownIdleS),
        abort: withTimeout(`xa rollback ${xid}`, ownIdleS),
      },
      isTimeLimited,
    };
  }

  async #recover(connection: MysqlConnection): Promise<readonly Xid[]> {
    const { database } = connectionsOf(this.#pool);
    const rows = await rowsOf(connection, "xa recover");
    return rows.flatMap((row) => xidFrom(row, database) ?? []);
  }
}

/** @returns False if another session still holds the branch, or has just finished it. */
async function tryToFinish(connection: MysqlConnection, xid: Xid, as: Verdict): Promise<boolean> {
  try {
    await connection.query(`xa ${as === "commit" ? "commit" : "rollback"} ${xidOf(xid)}`);
  } catch (error) {
    if (errorNumberOf(error) === UNKNOWN_XID) return false;
    if (errorNumberOf(error) !== WAS_READ_ONLY) throw error;
  }
  return true;
}
