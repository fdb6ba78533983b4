/** The parts of `mysql2/promise` that this package uses, and helpers for its own queries. */
import { describeKind } from "@quorate/runtime/options/internal";
import { TransactionsError } from "../transactions-error.ts";

type Run = (...args: readonly unknown[]) => Promise<readonly [unknown, unknown]>;

/** A connection of `mysql2/promise`. */
export interface MysqlConnection extends MysqlHandle<Run, Run> {
  /** The session's ID on the server. */
  readonly threadId?: number;
}

/** A pool of `mysql2/promise`. `Query` and `Execute` are the types of its methods. */
export interface MysqlPool<Query = unknown, Execute = unknown> {
  readonly query: Query;
  readonly execute: Execute;
  getConnection(): Promise<unknown>;
}

/** Runs statements in a transaction's branch, with the arguments and results of `mysql2`. */
export interface MysqlHandle<Query, Execute> {
  readonly query: Query;
  readonly execute: Execute;
}

export type Row = Readonly<Record<string, unknown>>;

/** Milliseconds since 1970 by the server's clock, in any time zone. */
export const NOW_MS = "timestampdiff(microsecond, '1970-01-01', utc_timestamp(3)) div 1000";

/** Overrides the session's `sql_select_limit`, for a result that must be complete. */
export const NO_LIMIT = "limit 18446744073709551615";

/** Status flags of the protocol. */
const IN_TRANSACTION = 1;
const AUTOCOMMIT = 2;

/** A deadlock (1213), a lock wait timeout (1205), a changed snapshot (1020), an XA deadlock. */
const CONFLICTS: readonly unknown[] = [1213, 1205, 1020, 1614];

/** @throws {TransactionsError} `invalid-option` unless `pool` is a pool of `mysql2/promise`. */
export function requirePool(pool: unknown, caller: string): void {
  const has = (method: string): boolean => typeof Reflect.get(Object(pool), method) === "function";
  if (has("getConnection") && has("query") && !has("promise")) return;
  // The value is not printed, because a URL or an options object may contain a password.
  let actual = describeKind(pool);
  if (has("then")) actual = "a promise";
  else if (has("beginTransaction")) actual = "a single connection";
  else if (has("promise")) actual = "a pool with callbacks; pass pool.promise()";
  const message = `${caller} takes a pool of mysql2/promise, not ${actual}`;
  throw new TransactionsError("invalid-option", message);
}

/** Returns rows as plain objects, even if the pool is configured for another shape. */
export async function rowsOf(
  connection: Pick<MysqlConnection, "query">,
  sql: string,
  values: readonly unknown[] = [],
): Promise<readonly Row[]> {
  const options = { sql, values, rowsAsArray: false, nestTables: false, typeCast: true };
  const [rows] = await connection.query(options);
  return rows as readonly Row[];
}

/** @param header The result of a statement that returns no rows. */
export function isInTransaction(header: unknown): boolean {
  return hasStatus(header, IN_TRANSACTION);
}

/** @param header The result of a statement that returns no rows. */
export function isAutocommitting(header: unknown): boolean {
  return hasStatus(header, AUTOCOMMIT);
}

function hasStatus(header: unknown, flag: number): boolean {
  const { serverStatus = flag } = header as { readonly serverStatus?: number };
  return (serverStatus & flag) !== 0;
}

/** Returns the server's error number, or `undefined` for an error that the server did not send. */
export function errorNumberOf(error: unknown): number | undefined {
  const { errno } = Object(error) as { readonly errno?: unknown };
  return typeof errno === "number" && errno > 0 ? errno : undefined;
}

/** Returns whether a transaction that failed with `error` may succeed when it is run again. */
export function isConflict(error: unknown): boolean {
  return CONFLICTS.includes(errorNumberOf(error));
}
