/**
 * Maps the transactions that an application or its ORM begins inside a branch to savepoints.
 *
 * An ORM believes that each connection it takes from a pool is independent. Here each one is a
 * session, and all sessions share the branch's connection. Rolling back to a savepoint discards
 * every later statement, whichever session sent it. So while a session has an inner transaction
 * open, the other sessions wait.
 *
 * The inner transaction may itself be waiting for one of them, as when its callback uses the ORM's
 * root object. So once it has been idle for too long, the others run inside it. It is then
 * shared: it can still commit, but rolling it back fails the whole branch.
 */
import type { Clock, Timer } from "@quorate/runtime";
import { TransactionsError } from "../transactions-error.ts";
import {
  classifyStatement,
  ISOLATION_LEVELS,
  type IsolationLevel,
  type Statement,
  type TransactionModes,
} from "./classify-statement.ts";
import type { Dialect } from "./split-statements.ts";

/** The branch's connection, for the statements that replace the application's. */
export interface SavepointConnection {
  readonly dialect: Dialect;
  execute(sql: string): Promise<unknown>;
  /** Reads the branch's isolation level. Without it, a request for a level is rejected. */
  isolation?(): Promise<string>;
}

/** One call of the driver's `query`. */
export interface Query<Result> {
  /** Identifies the connection that the caller believes it is using. */
  readonly session: object;
  readonly sql: string;
  /** Sends the query unchanged. */
  send(): Promise<Result>;
  /** Creates the driver's result for a statement that was replaced. */
  acknowledge(command: "BEGIN" | "COMMIT" | "ROLLBACK" | "SET"): Result;
}

interface InnerTransaction {
  readonly session: object;
  isReadOnly: boolean;
  /** Created with the first statement, because a savepoint fixes the isolation level. */
  savepoint?: string;
  /** Another session has run a statement since the savepoint. */
  isShared: boolean;
}

interface Waiter {
  readonly session: object;
  /** The query begins an inner transaction, or belongs to one. */
  readonly isInner: boolean;
  readonly start: () => void;
}

/** A query waits this long for an idle inner transaction, and then runs inside it. */
const STALL_MS = 500;
/**
 * Replaces `STALL_MS` if only inner transactions are waiting, which are usually independent of the
 * idle one. A multiple of `STALL_MS`, and below the 2 s that Prisma waits for a transaction to
 * begin.
 */
const INNER_STALL_MS = 1_500;
/** Queries that may wait for one branch. One more fails the branch. */
const MAX_WAITING = 100_000;

/** Runs the application's queries on one branch, one at a time. */
export class InnerTransactions {
  readonly #connection: SavepointConnection;
  readonly #clock: Clock;
  readonly #open = new Map<object, InnerTransaction>();
  /** The open transactions that have a savepoint, outermost first. */
  readonly #stack: InnerTransaction[] = [];
  /** Sessions whose COMMIT has failed. ORMs send a ROLLBACK after that. */
  readonly #rolledBack = new Set<object>();
  readonly #waiting = new Set<Waiter>();
  /** The same waiters, by session. */
  readonly #waitingIn = new WeakMap<object, Set<Waiter>>();
  /** One iterator for each set of waiters, because a new one would scan all deleted entries. */
  readonly #cursors = new WeakMap<Set<Waiter>, Iterator<Waiter, undefined>>();
  #isBusy = false;
  #onDrained: (() => void) | undefined;
  #stallTimer: Timer | undefined;
  #savepoints = 0;
  #failure: { readonly error: unknown } | undefined;

  constructor(connection: SavepointConnection, clock: Clock) {
    this.#connection = connection;
    this.#clock = clock;
  }

  /**
   * Sends a query, or the savepoint statements that replace it.
   *
   * @throws {TransactionsError} `unsuitable` if the query cannot run in a branch. All later
   * queries and `verify` then throw the same error.
   */
  async run<Result>(query: Query<Result>): Promise<Result> {
    const { session } = query;
    const statement = classifyStatement(query.sql, this.#connection.dialect);
    if (this.#isBusy || (this.#exclusiveSession() ?? session) !== session)
      await this.#wait(session, statement.kind === "begin" || this.#open.has(session));
    else this.#occupy();
    try {
      if (this.#failure) throw this.#failure.error;
      return await this.#perform(statement, query);
    } finally {
      this.#isBusy = false;
      this.#startNext();
    }
  }

  /** Resolves when no query is running or waiting. For one caller at a time. */
  async drained(): Promise<void> {
    if (!this.#isBusy && this.#waiting.size === 0) return;
    await new Promise<void>((resolve) => (this.#onDrained = resolve));
  }

  /**
   * Call before the branch is prepared or committed.
   *
   * @throws If a query was rejected or an inner transaction is still open. Roll the branch back.
   */
  verify(): void {
    if (this.#failure) throw this.#failure.error;
    if (this.#open.size === 0) return;
    throw this.reject("an inner transaction is still open; await its COMMIT or ROLLBACK");
  }

  /** Fails the branch, even if the application catches the returned error. */
  reject(reason: string, cause?: unknown): TransactionsError {
    const message = `the distributed transaction cannot commit: ${reason}`;
    const error = new TransactionsError("unsuitable", message, cause ? { cause } : undefined);
    this.#failure ??= { error };
    return error;
  }

  /** Returns the only session that may run now, or undefined if all may. */
  #exclusiveSession(): object | undefined {
    const innermost = this.#stack.at(-1);
    return innermost?.isShared || this.#failure ? undefined : innermost?.session;
  }

  #occupy(): void {
    this.#isBusy = true;
    this.#stallTimer?.cancel();
    this.#stallTimer = undefined;
  }

  #wait(session: object, isInner: boolean): Promise<void> {
    if (this.#waiting.size >= MAX_WAITING) {
      throw this.reject(`more than ${MAX_WAITING} queries are waiting; send fewer concurrently`);
    }
    return new Promise((start) => {
      const waiter = { session, isInner, start };
      this.#waiting.add(waiter);
      this.#waitingIn.getOrInsertComputed(session, () => new Set()).add(waiter);
      if (!this.#isBusy) this.#watchForStall();
    });
  }

  #startNext(): void {
    const exclusive = this.#exclusiveSession();
    const eligible = exclusive ? this.#waitingIn.get(exclusive) : this.#waiting;
    if (!eligible?.size)
      return this.#waiting.size > 0 ? this.#watchForStall() : this.#onDrained?.();
    const cursor = this.#cursors.getOrInsertComputed(eligible, () => eligible.values());
    const waiter = cursor.next().value!;
    // The waiter is also in a second set, whose iterator is not advancing. Drop that iterator,
    // because it would keep alive every hash table that the set discards when it is rehashed.
    this.#cursors.delete(exclusive ? this.#waiting : this.#waitingIn.get(waiter.session)!);
    this.#waiting.delete(waiter);
    this.#waitingIn.get(waiter.session)?.delete(waiter);
    this.#occupy();
    waiter.start();
  }

  /** @param idleMs How long the others will have waited when the timer fires. */
  #watchForStall(idleMs = STALL_MS): void {
    this.#stallTimer ??= this.#clock.setTimer(STALL_MS, () => {
      this.#stallTimer = undefined;
      if (idleMs < INNER_STALL_MS && [...this.#waiting].every(({ isInner }) => isInner)) {
        return this.#watchForStall(idleMs + STALL_MS);
      }
      this.#stack.at(-1)!.isShared = true;
      this.#startNext();
    });
  }

  async #perform<Result>(statement: Statement, query: Query<Result>): Promise<Result> {
    const { session } = query;
    const own = this.#open.get(session);
    switch (statement.kind) {
      case "forbidden":
        throw this.reject(statement.reason);
      case "begin":
        await this.#begin(session, statement.modes);
        return query.acknowledge("BEGIN");
      case "commit":
        if (!own) throw this.reject("COMMIT has no matching BEGIN; only the coordinator commits");
        await this.#commit(own);
        return query.acknowledge("COMMIT");
      case "rollback":
        if (own) await this.#rollback(own);
        else if (!this.#rolledBack.delete(session)) {
          throw this.reject("ROLLBACK has no matching BEGIN; throw an error to roll back");
        }
        return query.acknowledge("ROLLBACK");
      case "set-transaction":
        if (!own || own.savepoint) break;
        await this.#applyModes(own, statement.modes);
        return query.acknowledge("SET");
      // Rolling back to the application's own savepoint must not discard another session's work.
      case "savepoint": {
        const innermost = this.#stack.at(-1);
        const isRelease = /^\s*release\s[^;]*;?\s*$/i.test(query.sql);
        if (innermost && (innermost !== own || (own.isShared && !isRelease))) {
          throw this.#rejectSharedRollback();
        }
        break;
      }
      case "ordinary":
    }
    if (own && !own.savepoint) await this.#createSavepoint(own);
    return query.send();
  }

  async #begin(session: object, modes: TransactionModes): Promise<void> {
    if (this.#open.has(session)) {
      throw this.reject(
        "BEGIN was sent twice on one connection; use a savepoint to nest transactions, " +
          "and a connection for each concurrent one",
      );
    }
    const inner = { session, isReadOnly: false, isShared: false };
    await this.#applyModes(inner, modes);
    this.#rolledBack.delete(session);
    this.#open.set(session, inner);
  }

  async #applyModes(inner: InnerTransaction, modes: TransactionModes): Promise<void> {
    if (modes.isReadOnly && this.#connection.dialect === "mysql") {
      throw this.reject("MySQL cannot make an inner transaction READ ONLY");
    }
    inner.isReadOnly = modes.isReadOnly ?? inner.isReadOnly;
    if (modes.isolation) await this.#requireIsolation(modes.isolation);
  }

  /** A stronger level satisfies the request. A weaker one is raised, if the server still can. */
  async #requireIsolation(level: IsolationLevel): Promise<void> {
    const current = await this.#connection.isolation?.();
    const levels: readonly unknown[] = ISOLATION_LEVELS;
    if (levels.indexOf(current) >= levels.indexOf(level)) return;
    try {
      await this.#connection.execute(`set transaction isolation level ${level}`);
    } catch (error) {
      const reason =
        `an inner transaction requests the isolation level ${level}, ` +
        "which can be set only before the first query on this participant";
      throw this.reject(reason, error);
    }
  }

  async #createSavepoint(inner: InnerTransaction): Promise<void> {
    const savepoint = `quorate_${++this.#savepoints}`;
    await this.#executeOrFail(`savepoint ${savepoint}`);
    inner.savepoint = savepoint;
    this.#stack.push(inner);
    // PostgreSQL restores the access mode when the savepoint is released.
    if (inner.isReadOnly) await this.#executeOrFail("set transaction read only");
  }

  async #commit(inner: InnerTransaction): Promise<void> {
    // Releasing an outer savepoint would release the later ones too, so it is left in place.
    if (this.#stack.at(-1) === inner) {
      try {
        await this.#connection.execute(`release savepoint ${inner.savepoint}`);
      } catch (error) {
        // One of its statements has failed. A real COMMIT would roll back as well.
        await this.#rollback(inner);
        this.#rolledBack.add(inner.session);
        throw error;
      }
    }
    this.#close(inner);
  }

  async #rollback(inner: InnerTransaction): Promise<void> {
    if (inner.isShared) throw this.#rejectSharedRollback();
    if (inner.savepoint) {
      await this.#executeOrFail(`rollback to savepoint ${inner.savepoint}`);
      await this.#executeOrFail(`release savepoint ${inner.savepoint}`);
    }
    this.#close(inner);
  }

  #rejectSharedRollback(): TransactionsError {
    return this.reject(
      "rolling back an inner transaction would also discard other queries, which ran inside it " +
        `because it was idle while they waited (${STALL_MS} ms for a query, ${INNER_STALL_MS} ms ` +
        "for another inner transaction); if it awaits them, send them through it; otherwise run " +
        "them before or after it, or move its slow step out of it",
    );
  }

  #close(inner: InnerTransaction): void {
    this.#open.delete(inner.session);
    if (inner.savepoint) this.#stack.splice(this.#stack.indexOf(inner), 1);
  }

  async #executeOrFail(sql: string): Promise<void> {
    try {
      await this.#connection.execute(sql);
    } catch (error) {
      this.#failure ??= { error };
      throw error;
    }
  }
}
