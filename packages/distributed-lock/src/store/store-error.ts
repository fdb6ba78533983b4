import { QuorateError } from "@quorate/runtime/errors";
import { brandError, declareNoEffect } from "@quorate/runtime/errors/internal";

/**
 * The reason why a store rejected a call. The list is closed. The locks retry only `unreachable`.
 *
 * - `invalid-option`: an option or the client is invalid; the message names it. Nothing was sent.
 * - `unreachable`: the server did not respond in time, the connection broke, or the server has just
 *   become read-only. The outcome of the call is unknown. `cause` holds the client's error, if any.
 * - `refused`: the server rejected the call for a permanent reason, such as a missing permission, a
 *   missing database or a server that stays read-only. The call had no effect. `cause` holds the
 *   client's error.
 * - `unsupported`: the client or server lacks something that locks need, or the session belongs to
 *   another store object. The call had no effect, unless `cause` is a programming error such as a
 *   `TypeError` from the client; then the outcome is unknown.
 * - `stopped`: the store is closed or closing. The call had no effect.
 */
export type StoreErrorCode =
  | "invalid-option"
  | "unreachable"
  | "refused"
  | "unsupported"
  | "stopped";

/** The error class of the built-in stores. See {@link StoreErrorCode} for its codes. */
export class StoreError extends QuorateError<StoreErrorCode> {
  static {
    brandError(this, "StoreError");
    declareNoEffect(this, ["invalid-option", "refused", "stopped"]);
  }

  override readonly name = "StoreError";
}
