/** A local PostgreSQL transaction, from `begin` until its connection is released. */
import { systemClock } from "@quorate/runtime";
import type { Verdict } from "../core/coordinator.ts";
import type { Branch } from "../participant.ts";
import type { Lease, Purpose } from "../sql/connection-source.ts";
import { afterFailure, ROLLBACK_TO } from "../sql/failed-query.ts";
import { InnerTransactions } from "../sql/inner-transactions.ts";
import { TransactionsError } from "../transactions-error.ts";
import {
  codeOf,
  isServerError,
  literal,
  type PostgresClient,
  type PostgresPool,
  type PostgresResult,
  quoted,
} from "./postgres-client.ts";
import { type Session, sessionOf, sourceOf } from "./postgres-connections.ts";
import { cancellable } from "./postgres-driver.ts";

const IN_FAILED_TRANSACTION = "25P02";
const INVALID_TEXT = "22P02";
/** Appears in the error that the server raises if the session is in another transaction. */
const ENDED_EARLY = "quorate: the transaction has ended";
/** Commands that cannot end a transaction, whichever functions they call. */
const DATA_COMMANDS = new Set(["SELECT", "INSERT", "UPDATE", "DELETE", "MERGE"]);

type Ending = "prepare" | "commit" | "none";

type BranchClass<Begun> = new (
  pool: PostgresPool,
  lease: Lease<PostgresClient>,
  name: string,
  signal?: AbortSignal,
) => Begun;

/** The prepared branches that still hold their connections, by name. */
const retained = new WeakMap<PostgresPool, Map<string, PostgresBranch>>();

/** A transaction on its own connection. */
export class PostgresBranch implements Branch {
  /** The connection, for the library's own statements. The application's go through `query`. */
  readonly client: PostgresClient;
  readonly pool: PostgresPool;
  readonly name: string;
  /**
   * Runs the application's queries one at a time, and turns the transactions that the application
   * begins into savepoints.
   */
  readonly inner: InnerTransactions = new InnerTransactions(
    {
      dialect: "postgres",
      execute: (sql) => this.query(sql),
      isolation: async () => {
        const { rows } = await this.query("show transaction_isolation");
        return String(rows[0]?.["transaction_isolation"]);
      },
    },
    systemClock,
  );
  /** The number of rollbacks to a savepoint so far. Each may have undone a `set local`. */
  rollbacks = 0;
  readonly #lease: Lease<PostgresClient>;
  readonly #signal: AbortSignal | undefined;
  /** In `prepared`, the branch holds an idle connection for `finishRetained`. */
  #state: "open" | "ending" | "prepared" | "released" = "open";
  #session!: Session;
  /** The error that aborted the transaction. The application may have caught it. */
  #failure: unknown;
  /**
   * An error that the server does not know about, such as a parameter that cannot be serialized or
   * the driver's `query_timeout`. The statement may have run, or may still be running.
   */
  #clientFailure: { readonly error: unknown } | undefined;
  #mayBeReadOnly = false;
  /**
   * Counts statements in flight, and those that may have ended the transaction or changed the user.
   * While it is 0, `#takeOver` need not check for either.
   */
  #otherStatements = 0;
  readonly #onAbort = (): void => this.#release(this.#state !== "prepared");

  constructor(
    pool: PostgresPool,
    lease: Lease<PostgresClient>,
    name: string,
    signal?: AbortSignal,
  ) {
    this.pool = pool;
    this.client = lease.connection;
    this.name = name;
    this.#lease = lease;
    this.#signal = signal;
    cancellable.add(this.client);
    signal?.addEventListener("abort", this.#onAbort);
    if (signal?.aborted) this.#release(false);
  }

  /**
   * Takes a connection and begins a transaction.
   *
   * @param signal The transaction's signal. When it aborts, the connection is released.
   * @param statements Returns the statements that begin it, starting with `begin`.
   */
  static async begin<Begun extends PostgresBranch>(
    this: BranchClass<Begun>,
    pool: PostgresPool,
    name: string,
    signal?: AbortSignal,
    statements?: (branch: Begun) => string,
  ): Promise<Begun> {
    const branch = new this(pool, await sourceOf(pool).acquire("work", signal), name, signal);
    await branch.open(statements && (() => statements(branch)));
    return branch;
  }

  /** Begins the transaction. Only `begin` and `inTransaction` call this. */
  async open(statements: () => string = () => "begin"): Promise<void> {
    try {
      this.#requireOpen();
      this.#session = await sessionOf(this.pool, this.client);
      // Unlike a query, `set` takes no snapshot, so the isolation level can still be chosen.
      const mark = `set local quorate.transaction = ${literal(this.name)}`;
      await this.client.query(`${statements()}; ${mark}`);
    } catch (error) {
      this.#release(true);
      throw error;
    }
  }

  /** Whether the transaction still accepts the application's statements. */
  get isOpen(): boolean {
    return this.#state === "open";
  }

  /**
   * Runs one of the application's statements. Takes the arguments of `query` in `pg`.
   *
   * @throws {TransactionsError} `over` once the transaction is ending.
   */
  async query(...args: readonly unknown[]): Promise<PostgresResult> {
    this.#requireOpen();
    const text = typeof args[0] === "string" ? args[0] : (args[0] as { text?: unknown })?.text;
    const mentions = (pattern: RegExp): boolean => typeof text === "string" && pattern.test(text);
    if (this.#clientFailure && !mentions(ROLLBACK_TO))
      throw afterFailure(this.#clientFailure.error);
    this.#mayBeReadOnly ||= mentions(/read[\s_]+only/i);
    this.#otherStatements++;
    try {
      const result = await this.client.query(...(args as [string]));
      const isUsual = DATA_COMMANDS.has(result?.command) && !mentions(/session_authorization/i);
      if (isUsual) this.#otherStatements--;
      else if ([result].flat().some((each) => each?.command === "ROLLBACK")) this.rollbacks++;
      this.#failure = undefined;
      this.#clientFailure = undefined;
      return result;
    } catch (error) {
      if (!isServerError(error)) this.#clientFailure ??= { error };
      else if (codeOf(error) !== IN_FAILED_TRANSACTION) this.#failure = error;
      else if (this.#failure) (error as Error).cause ??= this.#failure;
      throw error;
    }
  }

  /** Returns whether the application made the transaction read-only before writing anything. */
  async isReadOnly(): Promise<boolean> {
    if (!this.#mayBeReadOnly || this.#state !== "open") return false;
    const check = `select where pg_catalog.current_setting('transaction_read_only') = 'on'
      and pg_catalog.txid_current_if_assigned() is null`;
    // After an error, `commit` reports the cause.
    const result = await this.query(check).catch(() => undefined);
    return result?.rows.length === 1;
  }

  /**
   * Runs statements of the library after the application's, under the pool's role. Deferred
   * constraints are checked first.
   */
  async queryAsPool(statements: string): Promise<void> {
    this.#requireOpen();
    if (this.#clientFailure) throw this.#clientFailure.error;
    try {
      await this.client.query(`${this.#takeOver("none")}; ${statements}`);
    } catch (error) {
      throw this.#explain(error);
    }
  }

  /** With a signal, the branch retains its connection, so that finishing never waits for one. */
  async prepare(): Promise<void> {
    await this.#end("prepare", `prepare transaction ${literal(this.name)}`);
    if (!this.#signal || this.#state !== "ending") return this.#release(false);
    this.#state = "prepared";
    retainedIn(this.pool).set(this.name, this);
  }

  /**
   * Commits durably and releases the connection.
   *
   * @param statements Run before the commit, in the same round trip and under the pool's role.
   */
  async commit(statements?: string): Promise<void> {
    await this.#end("commit", statements ? `${statements}; commit` : "commit");
    this.#release(false);
  }

  async rollback(isBusy = false): Promise<void> {
    if (this.#state === "prepared") return;
    if (isBusy || this.#state !== "open") return this.#release(true);
    await this.#rollBackAndRelease();
  }

  /**
   * Commits or rolls back a prepared branch on the connection that it has retained.
   *
   * @returns Whether that succeeded. If not, the caller uses another connection.
   */
  static async finishRetained(pool: PostgresPool, name: string, as: Verdict): Promise<boolean> {
    const branch = retainedIn(pool).get(name);
    if (!branch || branch.#state !== "prepared") return false;
    branch.#state = "ending";
    try {
      await branch.client.query(finishStatement(name, as));
      branch.#release(false);
      return true;
    } catch (error) {
      branch.#release(!isServerError(error));
      return false;
    }
  }

  /** Sends the statements that end the transaction. After a failure, the connection is released. */
  async #end(ending: Ending, statements: string): Promise<void> {
    this.#requireOpen();
    try {
      if (this.#clientFailure) throw this.#clientFailure.error;
      this.inner.verify();
    } catch (error) {
      await this.#rollBackAndRelease();
      throw error;
    }
    this.#state = "ending";
    cancellable.delete(this.client);
    try {
      await this.client.query(`${this.#takeOver(ending)}; ${statements}`);
    } catch (error) {
      if (isServerError(error)) await this.#rollBackAndRelease();
      else this.#release(true);
      throw this.#explain(error);
    }
  }

  /**
   * Returns statements that fail unless the session is still in this transaction, and that undo the
   * application's changes to the role and to `synchronous_commit`. The role matters because only
   * the role that prepares a transaction can finish it. Deferred triggers run first, so they see
   * the application's role.
   */
  #takeOver(ending: Ending): string {
    const session = this.#session;
    const fireTriggers = "set constraints all immediate";
    const restoreRole = `set role ${quoted(session.role)}`;
    // A `select` costs the server several times as much as a `set`, so the usual case avoids it.
    // Without synchronous standbys, all levels above `off` are equal, and a prepare always syncs.
    if (this.#otherStatements === 0 && session.synchronousStandbys === "") {
      const sync = `; set local synchronous_commit = ${quoted(session.durableCommit)}`;
      return `${fireTriggers}; ${restoreRole}${ending === "commit" ? sync : ""}`;
    }
    // `open` set `quorate.transaction` for this transaction only. If it has changed, the cast to
    // `int` fails with an error that quotes `ENDED_EARLY`, which `#explain` recognizes.
    const restoreUser = `set session authorization ${quoted(session.sessionUser)}`;
    return `${fireTriggers}; ${restoreUser}; ${restoreRole}; select ${durableCommit(session)},
      case pg_catalog.current_setting('quorate.transaction', true)
        when ${literal(this.name)} then '0' else '${ENDED_EARLY}' end::int`;
  }

  /** Replaces an error of `#takeOver` with its cause. */
  #explain(error: unknown): unknown {
    if (codeOf(error) === IN_FAILED_TRANSACTION) return this.#failure ?? error;
    if (codeOf(error) !== INVALID_TEXT || !String(error).includes(ENDED_EARLY)) return error;
    const message =
      `a statement such as COMMIT, ROLLBACK or RESET ALL ended or reset the branch ${this.name}; ` +
      "writes before a COMMIT cannot be rolled back";
    return new TransactionsError("over", message);
  }

  async #rollBackAndRelease(): Promise<void> {
    if (this.#state === "released") return;
    // A rollback would wait for a statement that is still running.
    if (this.#clientFailure) return this.#release(true);
    this.#state = "ending";
    try {
      await this.client.query("rollback");
      this.#release(false);
    } catch {
      this.#release(true);
    }
  }

  #requireOpen(): void {
    if (this.#state === "open") return;
    throw new TransactionsError("over", `the branch ${this.name} has already ended`);
  }

  /** @param isBroken Close the connection, which rolls back an open transaction. */
  #release(isBroken: boolean): void {
    if (this.#state === "released") return;
    this.#state = "released";
    const branches = retainedIn(this.pool);
    if (branches.get(this.name) === this) branches.delete(this.name);
    this.#signal?.removeEventListener("abort", this.#onAbort);
    this.#lease.release(isBroken);
  }
}

/**
 * Runs `work` in a local transaction, which commits durably unless `work` throws.
 *
 * @param signal The transaction's signal. Used only if `purpose` is `"work"`; the other purposes
 *   have a deadline instead.
 */
export async function inTransaction<T>(
  pool: PostgresPool,
  purpose: Purpose,
  work: (branch: PostgresBranch) => Promise<T>,
  signal?: AbortSignal,
): Promise<T> {
  const run = async (branch: PostgresBranch): Promise<T> => {
    try {
      const result = await work(branch);
      await branch.commit();
      return result;
    } catch (error) {
      await branch.rollback();
      throw error;
    }
  };
  if (purpose === "work") return run(await PostgresBranch.begin(pool, "local", signal));
  let isReusable = false;
  const release = (isBroken: boolean): void => void (isReusable = !isBroken);
  const call = async (connection: PostgresClient): Promise<T> => {
    const branch = new PostgresBranch(pool, { connection, release }, "local");
    await branch.open();
    return run(branch);
  };
  return sourceOf(pool).use(purpose, call, () => isReusable);
}

function retainedIn(pool: PostgresPool): Map<string, PostgresBranch> {
  return retained.getOrInsertComputed(pool, () => new Map());
}

/** Returns an expression that makes the current transaction wait for the disk when it commits. */
export function durableCommit(session: Session): string {
  return `case pg_catalog.current_setting('synchronous_commit') when 'off'
    then pg_catalog.set_config('synchronous_commit', ${quoted(session.durableCommit)}, true) end`;
}

/** Returns the statement that commits or rolls back a prepared branch. */
export function finishStatement(name: string, as: Verdict): string {
  return `${as === "commit" ? "commit" : "rollback"} prepared ${literal(name)}`;
}
