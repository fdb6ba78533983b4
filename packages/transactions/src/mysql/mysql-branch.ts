/** A transaction on one connection: an XA branch, or a local transaction. */
import { systemClock } from "@quorate/runtime";
import type { Verdict } from "../core/coordinator.ts";
import type { Branch, WithBranch } from "../participant.ts";
import type { Lease } from "../sql/connection-source.ts";
import { afterFailure, ROLLBACK_TO } from "../sql/failed-query.ts";
import { InnerTransactions } from "../sql/inner-transactions.ts";
import { splitStatements } from "../sql/split-statements.ts";
import { TransactionsError } from "../transactions-error.ts";
import {
  errorNumberOf,
  isAutocommitting,
  isInTransaction,
  type MysqlConnection,
  type MysqlHandle,
  type MysqlPool,
} from "./mysql-client.ts";
import { connectionsOf, withConnection } from "./mysql-connections.ts";

/** Statements that cannot end a transaction. Functions and triggers are not allowed to. */
const TRANSPARENT = /^\s*(?:select|insert|update|delete|with|replace|do|show|savepoint|release)\b/i;
const TRANSPARENT_TOKENS = /^(?:set (?!statement )|rollback )/;
const SAVEPOINT_NOT_FOUND = 1305;

const CHANGED_DATABASE = "USE is not allowed; qualify table names with their database instead";
const ENDED_BY_STATEMENT =
  "a statement has ended the transaction, so earlier writes may have committed; remove COMMIT, " +
  "ROLLBACK, START TRANSACTION and schema changes from the procedures that it calls";

type Method = "query" | "execute";
type Callback = (error: unknown, ...results: unknown[]) => void;

/** The statements that begin and end one kind of transaction. */
export interface TransactionStatements {
  readonly begin: string;
  /**
   * Sent after the work, before `prepare`, `commit` or `rollback`. Must not end the transaction.
   */
  readonly end: string;
  readonly prepare: string;
  readonly commit: string;
  readonly rollback: string;
  /** Finishes the prepared branch. Present only for XA, where the server rejects a COMMIT. */
  readonly finish?: Readonly<Record<Verdict, string>>;
  /**
   * Whether `prepare` makes the server close the session if it stays idle. If not, and the prepared
   * branch stays attached to its session, that session is closed immediately so that other sessions
   * can finish the branch.
   */
  readonly isTimeLimited?: boolean;
}

/** Returns the statements for a transaction. May set session variables that `end` resets. */
type StatementsOn = (connection: MysqlConnection) => Promise<TransactionStatements>;

/** A local transaction, without XA. Preparing it commits it. */
export const LOCAL: TransactionStatements = {
  begin: "start transaction",
  end: "do 0",
  // Spelled out, because the server's `completion_type` may have other defaults.
  prepare: "commit and no chain no release",
  commit: "commit and no chain no release",
  rollback: "rollback and no chain no release",
};

/** A transaction on a connection of its own. */
export class MysqlBranch implements Branch {
  readonly pool: MysqlPool;
  readonly #lease: Lease<MysqlConnection>;
  readonly #signal: AbortSignal | undefined;
  readonly #kill: () => void;
  readonly #inner: InnerTransactions;
  #statements = LOCAL;
  #state: "working" | "ending" | "prepared" | "released" = "working";
  /** Settles when all queries so far have settled. */
  #queue: Promise<unknown> = Promise.resolve();
  /** Rejects the statement in flight. mysql2 does not do so when its connection is closed. */
  #interrupt: ((error: unknown) => void) | undefined;
  /** The error of a failed statement, until a rollback to a savepoint discards it. */
  #failure: { readonly error: unknown } | undefined;
  /** The connection must not return to the pool. */
  #isSessionChanged = false;
  readonly #abandon = (): void =>
    this.#release(this.#state !== "prepared" || this.#isSessionChanged);

  constructor(pool: MysqlPool, lease: Lease<MysqlConnection>, signal?: AbortSignal) {
    this.pool = pool;
    this.#lease = lease;
    this.#signal = signal;
    this.#kill = connectionsOf(pool).killerOf(lease.connection);
    const execute = (sql: string) => this.#sendUnlessFailed(sql, () => this.#send(sql));
    this.#inner = new InnerTransactions({ dialect: "mysql", execute }, systemClock);
    signal?.addEventListener("abort", this.#abandon);
  }

  /**
   * Waits for a connection and begins a transaction on it.
   *
   * @param signal The transaction's signal. When it aborts, the branch releases its connection.
   */
  static async begin<Begun extends MysqlBranch>(
    this: new (pool: MysqlPool, lease: Lease<MysqlConnection>, signal?: AbortSignal) => Begun,
    pool: MysqlPool,
    statementsOn: StatementsOn,
    signal?: AbortSignal,
  ): Promise<Begun> {
    const lease = await connectionsOf(pool).source.acquire("work", signal);
    if (signal?.aborted) lease.release(false);
    signal?.throwIfAborted();
    const branch = new this(pool, lease, signal);
    await branch.start(statementsOn);
    return branch;
  }

  /** Begins the transaction. Called once, after the constructor. */
  async start(statementsOn: StatementsOn): Promise<void> {
    try {
      this.#statements = await this.#call(statementsOn);
      await this.#send(this.#statements.begin);
    } catch (error) {
      this.#release(true);
      throw error;
    }
  }

  /**
   * Runs a query after the earlier ones have finished. Inner transactions become savepoints.
   *
   * @param args The arguments of mysql2's `query` or `execute`.
   * @param session Identifies the connection that the caller believes it is using.
   * @throws {TransactionsError} `unsuitable` if the query would end the transaction.
   */
  run(method: Method, args: readonly unknown[], session: object = this): Promise<unknown> {
    const [first] = args;
    const sql: unknown = typeof first === "string" ? first : Reflect.get(Object(first), "sql");
    if (typeof sql !== "string" || args.some((arg) => typeof arg === "function")) {
      const reason = `${method}() takes a string or { sql }, optional values, and no callback`;
      return Promise.reject(this.#inner.reject(reason));
    }
    const send = () => this.#call((connection) => connection[method](...args));
    const result = this.#inner.run<unknown>({
      session,
      sql,
      send: () => this.#sendUnlessFailed(sql, () => this.#sendVerified(sql, send)),
      acknowledge: () => [{ affectedRows: 0, insertId: 0, warningStatus: 0, info: "" }, undefined],
    });
    const settled = result.catch(() => {});
    this.#queue = this.#queue.then(() => settled);
    return result;
  }

  /** With a signal, an XA branch keeps its connection for `finish`. */
  async prepare(): Promise<void> {
    await this.#end(this.#statements.prepare);
  }

  /** Commits in one phase. After an error it may be unknown whether the branch has committed. */
  async commit(): Promise<void> {
    await this.#end(this.#statements.commit);
  }

  /**
   * Commits or rolls back the prepared branch on the connection that it has kept.
   *
   * @returns Whether that succeeded. If not, finish the branch on another connection.
   */
  async finish(as: Verdict): Promise<boolean> {
    const sql = this.#statements.finish?.[as];
    if (this.#state !== "prepared" || sql === undefined) return false;
    this.#state = "ending";
    const isFinished = await this.#send(sql).then(
      () => true,
      () => false,
    );
    this.#release(!isFinished);
    return isFinished;
  }

  async rollback(isBusy = false): Promise<void> {
    if (this.#state === "released" || this.#state === "prepared") return;
    if (isBusy || this.#interrupt) return this.#release(true);
    this.#state = "ending";
    try {
      await this.#send(this.#statements.end);
      const [header] = await this.#send(this.#statements.rollback);
      this.#release(this.#isSessionChanged || !isAutocommitting(header));
    } catch {
      // The server rolls back when the session ends.
      this.#release(true);
    }
  }

  async #end(last: string): Promise<void> {
    await this.#queue;
    if (this.#state !== "working") throw ended();
    try {
      if (this.#failure) throw this.#failure.error;
      this.#inner.verify();
    } catch (error) {
      await this.rollback();
      throw error;
    }
    this.#state = "ending";
    try {
      const { end, prepare, finish, isTimeLimited } = this.#statements;
      const [status] = await this.#send(end);
      if (!isInTransaction(status)) throw this.#inner.reject(ENDED_BY_STATEMENT);
      if (!isAutocommitting(status)) throw this.#inner.reject("autocommit was turned off");
      const [header] = await this.#send(last);
      // MariaDB leaves a prepared XA branch attached to its session. Releasing the connection must
      // then close it, so that another session can finish the branch.
      const isAttached = isInTransaction(header);
      // Keep the connection for `finish` only if a signal will release it in the end, and a frozen
      // process cannot hold the branch forever.
      const mayKeep = last === prepare && finish && this.#signal && (!isAttached || isTimeLimited);
      if (!mayKeep) return this.#release(isAttached);
      this.#isSessionChanged = isAttached;
      if (this.#state === "ending") this.#state = "prepared";
    } catch (error) {
      this.#release(true);
      throw error;
    }
  }

  /**
   * MySQL carries on after an error, and after a deadlock later statements would even commit on
   * their own. So only a rollback to a savepoint is sent then, as in PostgreSQL. That fails if the
   * server has ended the transaction, because the savepoint is gone with it.
   */
  async #sendUnlessFailed<T>(sql: string, send: () => Promise<T>): Promise<T> {
    if (this.#state !== "working") throw ended();
    const earlier = this.#failure;
    if (earlier && !ROLLBACK_TO.test(sql)) throw afterFailure(earlier.error);
    try {
      const result = await send();
      this.#failure = undefined;
      return result;
    } catch (error) {
      if (earlier) throw afterFailure(earlier.error);
      this.#failure = { error };
      throw error;
    }
  }

  /** Sends a query, and verifies afterwards what its text does not show, such as a procedure. */
  async #sendVerified(sql: string, send: () => Promise<readonly [unknown, unknown]>) {
    if (TRANSPARENT.test(sql) && !sql.includes(";")) return send();
    const heads = splitStatements(sql, "mysql").map((tokens) => `${tokens.slice(0, 2).join(" ")} `);
    if (heads.some((head) => head.startsWith("use "))) throw this.#inner.reject(CHANGED_DATABASE);
    if (heads.every((head) => TRANSPARENT.test(head) || TRANSPARENT_TOKENS.test(head))) {
      return send();
    }
    // A savepoint does not survive a COMMIT, even if another transaction is begun after it.
    const isLocal = !this.#statements.finish;
    if (isLocal) await this.#send("savepoint quorate_intact");
    const result = await send();
    if (leavesDatabase(result[0], connectionsOf(this.pool).database)) {
      this.#isSessionChanged = true;
      throw this.#inner.reject(CHANGED_DATABASE);
    }
    if (!isLocal) return result;
    await this.#send("release savepoint quorate_intact").catch((error: unknown) => {
      if (errorNumberOf(error) !== SAVEPOINT_NOT_FOUND) throw error;
      this.#isSessionChanged = true;
      throw this.#inner.reject(ENDED_BY_STATEMENT);
    });
    return result;
  }

  /** Sends the library's own query unchecked. No other query may be in flight. */
  protected sendOwn(args: readonly unknown[]): Promise<readonly [unknown, unknown]> {
    return this.#call((connection) => connection.query(...args));
  }

  #send(sql: string): Promise<readonly [unknown, unknown]> {
    return this.#call((connection) => connection.query(sql));
  }

  async #call<T>(call: (connection: MysqlConnection) => Promise<T>): Promise<T> {
    if (this.#state === "released") throw ended();
    try {
      return await new Promise<T>((resolve, reject) => {
        this.#interrupt = reject;
        call(this.#lease.connection).then(resolve, reject);
      });
    } finally {
      this.#interrupt = undefined;
    }
  }

  #release(isBroken: boolean): void {
    if (this.#state === "released") return;
    // Request the kill first, so that it can use the connection that replaces this one.
    if (this.#state === "working" && this.#interrupt) this.#kill();
    this.#state = "released";
    this.#signal?.removeEventListener("abort", this.#abandon);
    this.#interrupt?.(ended());
    this.#lease.release(isBroken);
  }
}

/**
 * Creates the handle whose queries run in the branch that `use` provides. To an ORM it looks like a
 * pool. All its connections share the branch, so there is nothing to release.
 */
export function handleIn<Query, Execute>(use: WithBranch): MysqlHandle<Query, Execute> {
  const connect = () => {
    const session = {};
    const run = (method: Method, args: readonly unknown[]) =>
      use((branch) => (branch as MysqlBranch).run(method, args, session));
    const control = (sql: string) => async () => void (await run("query", [sql]));
    return {
      query: (...args: readonly unknown[]) => run("query", args),
      execute: (...args: readonly unknown[]) => run("execute", args),
      beginTransaction: control("begin"),
      commit: control("commit"),
      rollback: control("rollback"),
      release: () => {},
    };
  };
  const handle = {
    ...connect(),
    getConnection: (callback?: Callback) => {
      const connection = connect();
      if (!callback) return Promise.resolve(connection);
      const { query, execute, release } = connection;
      const adapted = { query: withCallback(query), execute: withCallback(execute), release };
      return queueMicrotask(() => callback(null, adapted));
    },
    // An ORM that shuts down must not close the application's pool.
    end: (callback?: () => void) => (callback ? queueMicrotask(callback) : Promise.resolve()),
  };
  return handle as unknown as MysqlHandle<Query, Execute>;
}

/** Converts a method to the callback API of mysql2, which Kysely uses. */
function withCallback(run: (...args: unknown[]) => Promise<unknown>): (...args: unknown[]) => void {
  return (...args) => {
    const callback = args.pop();
    if (typeof callback !== "function") {
      const message = "a MySQL transaction does not support streams; read the rows in one query";
      throw new TransactionsError("unsuitable", message);
    }
    // Outside the promise chain, so that the callback's own error is an uncaught exception.
    void run(...args).then(
      (result) => queueMicrotask(() => callback(null, ...(result as unknown[]))),
      (error: unknown) => queueMicrotask(() => callback(error)),
    );
  };
}

/**
 * Runs `work` in a local transaction, which commits unless `work` or one of its statements fails.
 *
 * @param signal The transaction's signal. Used if `purpose` is `"work"`.
 */
export async function inTransaction<T>(
  pool: MysqlPool,
  work: (db: MysqlConnection) => Promise<T>,
  purpose: "work" | "completion",
  signal?: AbortSignal,
  statementsOn: StatementsOn = async () => LOCAL,
): Promise<T> {
  if (purpose === "work")
    return complete(await MysqlBranch.begin(pool, statementsOn, signal), work);
  let branch: MysqlBranch | undefined;
  let isReusable = false;
  const run = async (connection: MysqlConnection): Promise<T> => {
    const release = (isBroken: boolean): void => void (isReusable = !isBroken);
    branch = new MysqlBranch(pool, { connection, release });
    await branch.start(statementsOn);
    return complete(branch, work);
  };
  try {
    return await withConnection(pool, purpose, run, () => isReusable);
  } finally {
    // Has an effect only after the deadline, when a statement may still be running.
    await branch?.rollback(true);
  }
}

async function complete<T>(
  branch: MysqlBranch,
  work: (db: MysqlConnection) => Promise<T>,
): Promise<T> {
  try {
    const result = await work(handleIn((query) => query(branch)));
    await branch.commit();
    return result;
  } catch (error) {
    await branch.rollback();
    throw error;
  }
}

/** The server reports a new default database in the header of a result. */
function leavesDatabase(results: unknown, database: string): boolean {
  return [results].flat().some((result) => {
    const { stateChanges } = Object(result) as { stateChanges?: { schema?: unknown } };
    return typeof stateChanges?.schema === "string" && stateChanges.schema !== database;
  });
}

function ended(): Error {
  return new TransactionsError("over", "the transaction's branch has already ended");
}
