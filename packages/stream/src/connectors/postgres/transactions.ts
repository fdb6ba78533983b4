import type { ClientBase, Pool, PoolClient, QueryResult } from "pg";
import { StreamError } from "../../base/stream-error.ts";
import { describeRecord, reasonOf } from "../shared/failures.ts";

/** Writes records in the client's open transaction. */
export type Write<T> = (client: ClientBase, records: readonly T[]) => Promise<unknown>;

/** SQLSTATE classes that a value causes: data exceptions and integrity constraint violations. */
const VALUE_ERROR = /^2[23]...$/;
/** Advice for a failed connection, by Node.js error code or SQLSTATE. */
export const CONNECTION_ADVICE: Readonly<Record<string, string>> = {
  ECONNREFUSED: "Start PostgreSQL there, or correct the pool's host and port",
  ENOTFOUND: "Correct the pool's host",
  "28000": "Correct the pool's user, or allow it in pg_hba.conf",
  "28P01": "Correct the pool's user and password",
  "3D000": "Create it, or correct the pool's database",
};
/** Advice for a failed statement, by SQLSTATE. */
const STATEMENT_ADVICE: Readonly<Record<string, string>> = {
  "3F000": "Create it, or correct its name",
  "42501": "Grant the privilege to the pool's user",
  "42601": "Correct the statement in write",
  "42703": "Add it, or correct its name in write",
  "42P01": "Create it, or correct its name in write",
};

/** An expression that makes its transaction's commit wait for the disk. Stricter settings remain. */
export const DURABLE_COMMIT =
  "CASE current_setting('synchronous_commit') WHEN 'off' THEN set_config('synchronous_commit', 'on', true) END";

/** The first error that a client has emitted between two queries. */
const connectionErrors = new WeakMap<PoolClient, Error>();

function recordError(this: PoolClient, error: Error): void {
  if (!connectionErrors.has(this)) connectionErrors.set(this, error);
}

/** A query on a closed connection fails without the server's reason, which this restores. */
export function failureOf(client: PoolClient, error: unknown): unknown {
  return "code" in Object(error) ? error : (connectionErrors.get(client) ?? error);
}

/** Returns a client with an open transaction. `release(true)` closes it and rolls back. */
export async function begin(pool: Pool): Promise<PoolClient> {
  const client = await pool.connect().catch((error: unknown) => {
    throw withAdvice(error, CONNECTION_ADVICE);
  });
  client.on("error", recordError);
  try {
    await client.query("BEGIN");
    return client;
  } catch (error) {
    client.release(true);
    throw error;
  }
}

/**
 * Commits the transaction, and returns the client to the pool.
 *
 * @throws {StreamError} `sink-failed` if a statement failed and its error was swallowed. PostgreSQL
 * then rolls back on COMMIT without an error, and only the command tag shows it.
 */
export async function commit(client: PoolClient): Promise<void> {
  const { command } = await client.query("COMMIT").catch((error: unknown) => {
    throw failureOf(client, error);
  });
  if (command !== "COMMIT") {
    const text = `PostgreSQL responded to COMMIT with ${command}, because a statement failed. write must await its statements and rethrow their errors`;
    throw new StreamError("sink-failed", text);
  }
  client.off("error", recordError);
  client.release();
}

/** Runs `work` atomically. If the connection breaks during the commit, the outcome is unknown. */
export async function inTransaction(
  pool: Pool,
  work: (client: PoolClient) => Promise<unknown>,
): Promise<void> {
  const client = await begin(pool);
  try {
    await work(client);
    await commit(client);
  } catch (error) {
    client.release(true);
    throw withAdvice(failureOf(client, error), STATEMENT_ADVICE);
  }
}

/** Runs a statement as its own transaction. If the connection breaks, the outcome is unknown. */
export function query(pool: Pool, text: string, values?: unknown[]): Promise<QueryResult> {
  return pool.query(text, values).catch((error: unknown) => {
    throw withAdvice(error, { ...CONNECTION_ADVICE, "42501": STATEMENT_ADVICE["42501"]! });
  });
}

/** Appends advice to the error's message, if there is any for its code. */
export function withAdvice(error: unknown, advice: Readonly<Record<string, string>>): unknown {
  const { code = "" } = Object(error) as { readonly code?: string };
  if (error instanceof Error && Object.hasOwn(advice, code)) {
    error.message = `${reasonOf(error)}. ${advice[code]}`;
  }
  return error;
}

/**
 * Writes records in the client's open transaction, which is unusable after a failure. If the server
 * rejects a value, the error's message names the record.
 */
export async function writeNamed<T>(
  client: ClientBase,
  records: readonly T[],
  write: Write<T>,
): Promise<void> {
  try {
    await write(client, records);
  } catch (error) {
    const { code } = Object(error) as { readonly code?: unknown };
    if (!(error instanceof Error) || typeof code !== "string" || !VALUE_ERROR.test(code))
      throw error;
    const at = await findRejected(client, records, write, code).catch(() => undefined);
    const which = at === undefined ? "one record" : `record ${at + 1}`;
    const record = at === undefined ? "" : `: ${describeRecord(records[at])}`;
    error.message = `PostgreSQL rejected ${which} of ${records.length}${record}: ${reasonOf(error)}`;
    throw error;
  }
}

/**
 * Finds the index of the first record that fails with `code`, by bisection in a new transaction
 * that is never committed. The records are written about twice in total. Returns `undefined` if the
 * failure depended on earlier writes of the original transaction.
 */
async function findRejected<T>(
  client: ClientBase,
  records: readonly T[],
  write: Write<T>,
  code: string,
): Promise<number | undefined> {
  await client.query("ROLLBACK");
  await client.query("BEGIN");
  let [from, to] = [0, records.length];
  while (from < to) {
    const middle = to - from === 1 ? to : (from + to) >> 1;
    await client.query("SAVEPOINT before_half");
    try {
      await write(client, records.slice(from, middle));
      from = middle;
    } catch (error) {
      if ((error as { readonly code?: string }).code !== code) return undefined;
      if (to - from === 1) return from;
      await client.query("ROLLBACK TO SAVEPOINT before_half");
      to = middle;
    }
  }
  return undefined;
}
