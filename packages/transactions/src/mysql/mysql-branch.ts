/** A transaction on one connection: an XA branch, or a local transaction. */
import { messageOf } from "@quorate/runtime/options";
import type { Branch, Use } from "../participant.ts";
import type { Lease } from "../sql/connection-source.ts";
import { TransactionsError } from "../transactions-error.ts";
import type { MysqlConnection, MysqlHandle, MysqlPool } from "./mysql-client.ts";
import { connectionsOf, withConnection } from "./mysql-connections.ts";

/** The status flag of the protocol for a session that is in a transaction. */
const IN_TRANSACTION = 1;

/** The statements that begin and end one kind of transaction. */
export interface TransactionStatements {
  readonly begin: string;
  /** Sent after the work, before each of the following three. Must not end the transaction. */
  readonly end: string;
  readonly prepare: string;
  readonly commit: string;
  readonly rollback: string;
}

/** Returns the statements for a transaction. May set session variables that `end` resets. */
type StatementsOn = (connection: MysqlConnection) => Promise<TransactionStatements>;

/** A local transaction, without XA. Preparing it commits it. */
export const LOCAL: TransactionStatements = {
  begin: "start transaction",
  end: "do 0",
  prepare: "commit",
  commit: "commit",
  rollback: "rollback",
};

/** A transaction that holds a connection until it is prepared, committed or rolled back. */
export class MysqlBranch implements Branch {
  readonly pool: MysqlPool;
  readonly #lease: Lease<MysqlConnection>;
  readonly #signal: AbortSignal | undefined;
  readonly #kill: () => void;
  #statements = LOCAL;
  #state: "working" | "ending" | "prepared" | "released" = "working";
  /** Settles when all queries so far have settled. */
  #queue: Promise<unknown> = Promise.resolve();
  /** Rejects the statement in flight. mysql2 does not do so when its connection is closed. */
  #interrupt: ((error: unknown) => void) | undefined;
  /** The error of the first statement that failed. */
  #failure: { readonly error: unknown } | undefined;
  readonly #abandon = (): void => this.#release(this.#state !== "prepared" || !!this.#interrupt);

  constructor(pool: MysqlPool, lease: Lease<MysqlConnection>, signal?: AbortSignal) {
    this.pool = pool;
    this.#lease = lease;
    this.#signal = signal;
    this.#kill = connectionsOf(pool).killerOf(lease.connection);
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
   * Runs a statement after the earlier ones have finished. Nothing is sent after a failure, because
   * a deadlock ends the transaction and later statements would commit on their own.
   *
   * @param args The arguments of mysql2's `query` or `execute`.
   */
  run(method: "query" | "execute", args: readonly unknown[]): Promise<unknown> {
    const result = this.#queue.then(async () => {
      if (this.#state !== "working") throw ended();
      if (this.#failure) throw afterFailure(this.#failure.error);
      try {
        return await this.#call((connection) => connection[method](...args));
      } catch (error) {
        this.#failure = { error };
        throw error;
      }
    });
    this.#queue = result.catch(() => {});
    return result;
  }

  async prepare(): Promise<void> {
    await this.#end(this.#statements.prepare);
  }

  /** Commits in one phase. After an error it may be unknown whether the branch has committed. */
  async commit(): Promise<void> {
    await this.#end(this.#statements.commit);
  }

  async rollback(isBusy = false): Promise<void> {
    if (this.#state === "released" || this.#state === "prepared") return;
    if (isBusy || this.#interrupt) return this.#release(true);
    this.#state = "ending";
    try {
      await this.#send(this.#statements.end);
      await this.#send(this.#statements.rollback);
      this.#release(false);
    } catch {
      // The server rolls back when the session ends.
      this.#release(true);
    }
  }

  async #end(last: string): Promise<void> {
    await this.#queue;
    if (this.#state !== "working") throw ended();
    if (this.#failure) {
      await this.rollback();
      throw this.#failure.error;
    }
    this.#state = "ending";
    try {
      if (!isInTransaction(await this.#send(this.#statements.end))) throw endedByStatement();
      // On MariaDB, no other session can finish a prepared branch until this one is closed.
      this.#release(isInTransaction(await this.#send(last)));
    } catch (error) {
      this.#release(true);
      throw error;
    }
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
    // Requested first, so that it can get the connection that replaces this one.
    if (this.#state === "working" && this.#interrupt) this.#kill();
    this.#state = "released";
    this.#signal?.removeEventListener("abort", this.#abandon);
    this.#interrupt?.(ended());
    this.#lease.release(isBroken);
  }
}

/** Creates the handle whose statements run in the branch that `use` provides. */
export function handleIn<Query, Execute>(use: Use): MysqlHandle<Query, Execute> {
  const running =
    (method: "query" | "execute") =>
    (...args: readonly unknown[]) =>
      use((branch) => (branch as MysqlBranch).run(method, args));
  const handle = { query: running("query"), execute: running("execute") };
  return handle as unknown as MysqlHandle<Query, Execute>;
}

/**
 * Runs `work` in a local transaction, which commits unless `work` or one of its statements fails.
 *
 * @param signal The transaction's signal, for the purpose `work`.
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

function isInTransaction([header]: readonly [unknown, unknown]): boolean {
  const { serverStatus = IN_TRANSACTION } = header as { readonly serverStatus?: number };
  return (serverStatus & IN_TRANSACTION) !== 0;
}

function ended(): Error {
  return new TransactionsError("over", "the transaction's branch has already ended");
}

function endedByStatement(): Error {
  return new TransactionsError(
    "unsuitable",
    "a statement has ended the transaction, so its earlier writes may have committed; remove " +
      "COMMIT, ROLLBACK, START TRANSACTION and schema changes from the procedures that it calls",
  );
}

function afterFailure(cause: unknown): Error {
  const message = `the transaction cannot continue, because a query failed: ${messageOf(cause)}`;
  return new Error(message, { cause });
}
