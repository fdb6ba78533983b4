/** The types that this package needs from `pg`, and the quoting of SQL text. */
import { describeValue } from "@quorate/runtime/options/internal";
import { TransactionsError } from "../transactions-error.ts";

/** A connection on which statements run. */
export interface PostgresClient {
  query(text: string, values?: unknown[]): Promise<PostgresResult>;
}

export interface PostgresResult {
  readonly command: string;
  readonly rows: readonly Readonly<Record<string, unknown>>[];
}

/** A `Pool` of `pg`. `Query` is the type of its `query` method, and also of a handle's `query`. */
export interface PostgresPool<Query = unknown> {
  readonly query: Query;
  connect(done: (error: Error | undefined, client: any) => void): unknown;
}

/**
 * Runs queries in a participant's branch. `BEGIN`, `COMMIT` and `ROLLBACK` become a savepoint. The
 * handles that this package creates can also be passed to an ORM in place of the pool.
 */
export interface PostgresHandle<Query> {
  readonly query: Query;
}

/** Serialization failure, deadlock, and lock not available. */
const CONFLICTS = new Set(["40001", "40P01", "55P03"]);

/** Returns the name of a branch as an SQL string, for statements that take no parameters. */
export function literal(name: string): string {
  if (/^[\w/~.:-]{1,199}$/.test(name)) return `'${name}'`;
  const rule = "1 to 199 letters, digits or characters of _/~.:-";
  const message = `the name of a branch must have ${rule}, not ${describeValue(name)}`;
  throw new TransactionsError("invalid-option", message);
}

/** Returns `text` as an SQL string, whatever `standard_conforming_strings` is set to. */
export function quoted(text: string): string {
  return `E'${text.replaceAll("\\", "\\\\").replaceAll("'", "''")}'`;
}

/** Returns the SQLSTATE of a server's error. Accepts any thrown value. */
export function codeOf(error: unknown): string | undefined {
  return (error as { readonly code?: string } | null | undefined)?.code;
}

/** Returns whether the server rejected a statement, as opposed to a failure of the connection. */
export function isServerError(error: unknown): boolean {
  const severity = (error as { readonly severity?: unknown } | null | undefined)?.severity;
  if (typeof severity !== "string" || severity === "FATAL" || severity === "PANIC") return false;
  // A server may translate the severity, so the usual fatal errors are also recognized by code.
  return !/^(08|57P|25P0[34])/.test(codeOf(error) ?? "");
}

/** Implements `Participant.isConflict`. */
export function isConflict(error: unknown): boolean {
  // Prisma has codes of its own, and stores the server's here.
  const prismaCode = (error as any)?.meta?.driverAdapterError?.cause?.originalCode;
  return CONFLICTS.has(prismaCode ?? codeOf(error));
}
