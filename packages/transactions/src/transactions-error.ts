import { QuorateError } from "@quorate/runtime/errors";
import { brandError, declareNoEffect, markNotApplied } from "@quorate/runtime/errors/internal";
import { Validator } from "@quorate/runtime/options/internal";

/**
 * - `invalid-option`: an option or argument has the wrong type or value.
 * - `unsuitable`: a server's settings, version or schema do not allow the operation. The message
 *   says what to change.
 * - `over`: a transaction's handle was used after the transaction had finished or timed out.
 * - `refused`: a service rejected an action, for the reason in the message.
 * - `unavailable`: the decision store or a participant failed or did not respond in time.
 * - `conflict`: the transaction collided with another one and can be run again.
 * - `expired`: a transaction is older than `keepMs`, so its outcome is no longer known.
 * - `saga-stuck`: a saga cannot continue, because its steps have changed, a step keeps crashing its
 *   process, or it needs a result that could not be stored. It stays open.
 * - `saga-abandoned`: an operator ended the saga without finishing or compensating it.
 */
export type TransactionsErrorCode =
  | "invalid-option"
  | "unsuitable"
  | "over"
  | "refused"
  | "unavailable"
  | "conflict"
  | "expired"
  | "saga-stuck"
  | "saga-abandoned";

/** The error class of this package. Check `code` to tell the cases apart. */
export class TransactionsError extends QuorateError<TransactionsErrorCode> {
  static {
    brandError(this, "TransactionsError");
    // A saga can also fail with `invalid-option` after earlier steps.
    declareNoEffect(this, ["refused"]);
  }

  override readonly name = "TransactionsError";
}

export const validate: Validator = new Validator((message) =>
  markNotApplied(new TransactionsError("invalid-option", message)),
);
