import { brandError, QuorateError } from "@quorate/runtime/errors";

/**
 * Why an external store rejected a call. A closed list. Whatever the code, the call's effect is
 * *unknown* unless it says otherwise here.
 *
 * - `invalid-option`: an option is out of its range; the message names it. Nothing was sent.
 * - `unreachable`: the server did not answer in time, or the connection broke; `cause` has the
 *   client's own error.
 * - `refused`: the server refuses for a reason that does not pass by itself: a missing permission, a
 *   read-only server, a missing database; `cause` has the client's own error. Surely not done.
 * - `unsupported`: what lies between cannot do what locks need (a pooler that gives each transaction
 *   another connection), or this store cannot do it for a session that another one opened. Surely not
 *   done.
 * - `stopped`: the store was closed, or is being closed. Surely not done.
 */
export type StoreErrorCode =
  | "invalid-option"
  | "unreachable"
  | "refused"
  | "unsupported"
  | "stopped";

/** The only error of their own that the external stores reject with. */
export class StoreError extends QuorateError<StoreErrorCode> {
  static {
    brandError(this, "StoreError");
  }

  override readonly name = "StoreError";
}
