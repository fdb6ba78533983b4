import { QuorateError } from "@quorate/runtime/errors";
import { brandError } from "@quorate/runtime/errors/internal";
import { Validator } from "@quorate/runtime/options/internal";

/**
 * The `code` of a `CheckerError`:
 *
 * - `invalid-option`: an option or argument has the wrong type or range. The message names it.
 * - `already-settled`: the operation was already completed or failed, or was never invoked.
 * - `history-full`: the history has `maxOperations` operations. The new operation was not recorded
 *   and must not be started.
 * - `history-too-short`: fewer than `minCompletedOperations` operations completed.
 * - `malformed-history`: an operation has a missing or invalid field, or returns before its call.
 * - `unknown-operation`: the model does not define the operation.
 * - `invalid-model`: the model violates the `Model` contract. The message explains how.
 */
export type CheckerErrorCode =
  | "invalid-option"
  | "already-settled"
  | "history-full"
  | "history-too-short"
  | "malformed-history"
  | "unknown-operation"
  | "invalid-model";

/** An error in recording, parsing or checking a history. A violation is a result, not an error. */
export class CheckerError extends QuorateError<CheckerErrorCode> {
  static {
    brandError(this, "CheckerError");
  }

  override readonly name = "CheckerError";
}

export const validate: Validator = new Validator(
  (message) => new CheckerError("invalid-option", message),
);
