import { QuorateError } from "@quorate/runtime/errors";
import { brandError, declareNoEffect } from "@quorate/runtime/errors/internal";
import { Validator } from "@quorate/runtime/options/internal";

/**
 * - `not-found`, `already-exists`, `not-a-folder`, `is-a-folder`, `not-empty`: the entry at a path,
 *   or its absence, does not allow the operation.
 * - `invalid-path`, `invalid-option`: an argument has the wrong type or value.
 * - `too-large`: a file consists of about 12,000 appends that are too large to merge.
 * - `unavailable`: too few storage nodes respond, or the metadata store does not. No file changed.
 * - `unknown`: the metadata store did not confirm the change in time. The change may have been
 *   applied or may still be, but never in part.
 * - `damaged`: no replica has an intact version of some bytes, or a metadata record is invalid.
 * - `wrong-folder`: a node's directory belongs to another node or another file system, or the
 *   metadata was lost.
 */
export type DfsErrorCode =
  | "not-found"
  | "already-exists"
  | "not-a-folder"
  | "is-a-folder"
  | "not-empty"
  | "invalid-path"
  | "invalid-option"
  | "too-large"
  | "unavailable"
  | "unknown"
  | "damaged"
  | "wrong-folder";

/** The error class of this package. Check `code` to tell the cases apart. */
export class DfsError extends QuorateError<DfsErrorCode> {
  static {
    brandError(this, "DfsError");
    declareNoEffect(this, [
      "not-found",
      "already-exists",
      "not-a-folder",
      "is-a-folder",
      "not-empty",
      "invalid-path",
      "invalid-option",
      "too-large",
      "unavailable",
    ]);
  }

  override readonly name = "DfsError";
}

export function hasCode(error: unknown, ...codes: readonly DfsErrorCode[]): boolean {
  return error instanceof DfsError && codes.includes(error.code);
}

export const validate: Validator = new Validator(
  (message) => new DfsError("invalid-option", message),
);
