import { brandError, QuorateError } from "@quorate/runtime/errors";
import { Validator } from "@quorate/runtime/options";

/**
 * - `not-found`, `already-exists`, `not-a-folder`, `is-a-folder`, `not-empty`: what is at a path does not allow it.
 * - `invalid-path`, `invalid-option`: an argument is not as it must be.
 * - `too-large`: a file has been appended to too often.
 * - `unavailable`: too few nodes answer, or the store of the names does not. Nothing has changed.
 * - `unknown`: the store did not answer in time. The change may be made, now or a little later, whole.
 * - `damaged`: no copy has these bytes as they were written.
 * - `wrong-folder`: a node's folder has the blocks of another node, or of another file system.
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

/** What this package throws. */
export class DfsError extends QuorateError<DfsErrorCode> {
  static {
    brandError(this, "DfsError");
  }

  override readonly name = "DfsError";
}

export function hasCode(error: unknown, ...codes: readonly DfsErrorCode[]): boolean {
  return error instanceof DfsError && codes.includes(error.code);
}

/** @throws {DfsError} `invalid-option`. */
export function requireWhole(
  name: string,
  value: number,
  least: number,
  most: number = Number.MAX_SAFE_INTEGER,
): void {
  if (Number.isInteger(value) && value >= least && value <= most) return;
  const to = most < Number.MAX_SAFE_INTEGER ? ` to ${most}` : "";
  throw new DfsError(
    "invalid-option",
    `${name} must be a whole number from ${least}${to}, not ${value}`,
  );
}

export const validate: Validator = new Validator(
  (message) => new DfsError("invalid-option", message),
);
