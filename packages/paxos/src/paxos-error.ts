import { QuorateError } from "@quorate/runtime/errors";
import { brandError, declareNoEffect } from "@quorate/runtime/errors/internal";
import { Validator } from "@quorate/runtime/options/internal";

/**
 * The complete list of error codes:
 *
 * - `invalid-option`: an option or argument is invalid. The message names it.
 * - `too-large`: a value exceeds `maxValueBytes`. Nothing was proposed.
 * - `overloaded`: too many calls are waiting. Nothing was proposed.
 * - `not-started`: `start` was not called, or has not resolved.
 * - `stopped`: the node was stopped, or failed (see `cause`). Proposals in flight may still take
 *   effect.
 * - `wrong-directory`: the data belongs to another node or another cluster.
 * - `damaged`: a file is corrupt or incomplete. Nothing was changed. Keep the files.
 * - `storage-failed`: a disk operation failed. The node has stopped; create a new one to resume.
 * - `invariant-broken`: an internal invariant was violated. The node has stopped. Report it, with
 *   the data.
 * - `malformed`: a message or record cannot be decoded by this version. Malformed messages are only
 *   counted, in `metrics()`.
 */
export type PaxosErrorCode =
  | "invalid-option"
  | "too-large"
  | "overloaded"
  | "not-started"
  | "stopped"
  | "wrong-directory"
  | "damaged"
  | "storage-failed"
  | "invariant-broken"
  | "malformed";

/** The error class of the Synod, the register and the quorum systems. */
export class PaxosError extends QuorateError<PaxosErrorCode> {
  static {
    brandError(this, "PaxosError");
    declareNoEffect(this, ["invalid-option", "too-large", "overloaded", "not-started"]);
  }

  override readonly name = "PaxosError";
}

export const validate: Validator = new Validator(
  (message) => new PaxosError("invalid-option", message),
);

/** Creates the error for bytes that cannot be decoded. */
export function malformed(reason: string): PaxosError {
  return new PaxosError("malformed", reason);
}
