import { messageOf } from "@quorate/runtime/options/internal";

/** The members by which the query errors of Drizzle and Prisma are recognized. */
interface OrmError {
  readonly query?: unknown;
  readonly params?: unknown;
  readonly cause?: unknown;
  readonly meta?: {
    readonly driverAdapterError?: { readonly cause?: { originalMessage?: unknown } };
  };
}

/**
 * Returns the message of `thrown` for an outcome, a journal or a response. For a failed query, that
 * is the database's message: Drizzle's own holds the SQL and its parameter values instead, and
 * Prisma's holds the application's source code.
 */
export function reasonOf(thrown: unknown): string {
  try {
    const { query, params, cause, meta } = thrown as OrmError;
    if (typeof query === "string" && Array.isArray(params) && cause) return messageOf(cause);
    return messageOf(meta?.driverAdapterError?.cause?.originalMessage ?? thrown);
  } catch {
    // The value is null or undefined, or has a getter that throws.
    return messageOf(thrown);
  }
}

const MAX_CODE_CHARACTERS = 200;

/** Returns the `code` of an error or a record as a field to spread, if it has one that is stored. */
export function codeField(failure: unknown): { readonly code?: string } {
  try {
    const { code } = failure as { readonly code?: unknown };
    return typeof code === "string" && code.length <= MAX_CODE_CHARACTERS ? { code } : {};
  } catch {
    return {};
  }
}
