/** After a query has failed, a branch accepts only a rollback to a savepoint. */
import { messageOf } from "@quorate/runtime/options/internal";

/** Matches a query that is one rollback to a savepoint. */
export const ROLLBACK_TO: RegExp = /^\s*rollback\s+(?:(?:work|transaction)\s+)?to\s[^;]*;?\s*$/i;

/** Returns the error for any other query. */
export function afterFailure(cause: unknown): Error {
  const message = `the transaction cannot continue, because a query failed: ${messageOf(cause)}`;
  return new Error(message, { cause });
}
