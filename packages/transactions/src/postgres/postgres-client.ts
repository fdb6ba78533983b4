import type { Branch, Use } from "../participant.ts";
import { TransactionsError } from "../transactions-error.ts";

/** What is needed of a client of `pg`. */
export interface PostgresClient {
  query(text: string, values?: unknown[]): Promise<PostgresResult>;
  release(destroy?: boolean | Error): void;
  on(event: "error", listener: (error: Error) => void): unknown;
  off(event: "error", listener: (error: Error) => void): unknown;
}

interface PostgresResult {
  readonly command: string;
  readonly rows: readonly Readonly<Record<string, unknown>>[];
}

/** A `Pool` of `pg`. `Query` is the type of its `query`, as its user knows it. */
export interface PostgresPool<Query = unknown> {
  readonly query: Query;
  connect(done: (error: Error | undefined, client: any) => void): unknown;
}

/** What the work of a transaction does with a database: any query but those that begin or end transactions. */
export interface PostgresHandle<Query> {
  readonly query: Query;
}

/** A transaction on a connection of its own, until it is prepared or ended. */
export class PostgresBranch implements Branch {
  readonly client: PostgresClient;
  readonly pool: PostgresPool;
  readonly name: string;
  #isReleased = false;

  constructor(pool: PostgresPool, client: PostgresClient, name: string) {
    this.pool = pool;
    this.client = client;
    this.name = name;
  }

  /** @param statements those that begin it, sent at once */
  static async begin<Begun extends PostgresBranch>(
    this: new (pool: PostgresPool, client: PostgresClient, name: string) => Begun,
    pool: PostgresPool,
    name: string,
    statements: (branch: Begun) => string = () => "begin",
  ): Promise<Begun> {
    const branch = new this(pool, await connect(pool), name);
    try {
      await branch.client.query(statements(branch));
      return branch;
    } catch (error) {
      branch.release(true);
      throw error;
    }
  }

  async prepare(): Promise<void> {
    await this.end(`prepare transaction ${literal(this.name)}`, "PREPARE");
  }

  async rollback(isBusy = false): Promise<void> {
    if (isBusy) this.release(true);
    else await this.end("rollback", "ROLLBACK").catch(() => {});
  }

  /**
   * Ends the transaction, and gives the connection back. PostgreSQL answers ROLLBACK, and no error, when somebody
   * has passed over an error within the transaction.
   *
   * @param statements of which the last one ends it
   */
  async end(statements: string, command: string): Promise<void> {
    if (this.#isReleased) throw new TransactionsError("over", "this branch has ended");
    let isClean = false;
    try {
      const results = [await this.client.query(statements)].flat();
      isClean = true;
      if (results.at(-1)?.command === command) return;
      const message = "the transaction was rolled back, since one of its queries had failed";
      throw new Error(message);
    } finally {
      this.release(!isClean);
    }
  }

  /** @param mayBeOpen whether the connection may still be in the transaction: closing it ends that */
  release(mayBeOpen: boolean): void {
    if (this.#isReleased) return;
    this.#isReleased = true;
    release(this.client, mayBeOpen);
  }
}

/** The `query` of the branch in which the work is. */
export function queryIn(use: Use): PostgresClient["query"] {
  return (...args) => use((branch) => (branch as PostgresBranch).client.query(...args));
}

const ignore = (): void => {}; // the next query says the same, and the pool closes a connection that is broken

/**
 * The pool listens to those that it has; without a listener, a connection that breaks ends the process. The error may
 * come in the same packet as the connection's first answer, and so before a promise would have told of that.
 */
function connect(pool: PostgresPool): Promise<PostgresClient> {
  return new Promise((resolve, reject) => {
    pool.connect((error, client: PostgresClient) => {
      if (error) return reject(error);
      client.on("error", ignore);
      resolve(client);
    });
  });
}

function release(client: PostgresClient, mayBeOpen: boolean): void {
  client.off("error", ignore); // the pool listens again
  client.release(mayBeOpen);
}

export async function withClient<T>(
  pool: PostgresPool,
  work: (client: PostgresClient) => Promise<T>,
): Promise<T> {
  const client = await connect(pool);
  let mayBeOpen = false;
  try {
    return await work(client);
  } catch (error) {
    // What the server refuses leaves the connection as it was.
    mayBeOpen = (error as { readonly severity?: string }).severity !== "ERROR";
    throw error;
  } finally {
    release(client, mayBeOpen);
  }
}

/** Does the work in a transaction of this database alone. */
export async function inTransaction<T>(
  pool: PostgresPool,
  work: (client: PostgresClient) => Promise<T>,
): Promise<T> {
  const local = await PostgresBranch.begin(pool, "local");
  try {
    const result = await work(local.client);
    await local.end("commit", "COMMIT");
    return result;
  } catch (error) {
    await local.rollback();
    throw error;
  }
}

/** Names have no quotes and no backslashes: these statements take no parameters. */
export function literal(name: string): string {
  if (/^[\w/~.:-]{1,199}$/.test(name)) return `'${name}'`;
  throw new TransactionsError("invalid-option", `${name} cannot name a prepared transaction`);
}

/** A string as SQL, with quotes and backslashes in it. */
export function quoted(text: string): string {
  return `E'${text.replaceAll("\\", "\\\\").replaceAll("'", "\\'")}'`;
}

/** Whoever creates a table at the same moment as another gets one of these. */
export function isCreatedMeanwhile(error: unknown): boolean {
  return ["23505", "42710", "42P07"].includes(codeOf(error) ?? "");
}

export function codeOf(error: unknown): string | undefined {
  return (error as { readonly code?: string }).code;
}
