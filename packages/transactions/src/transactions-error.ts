import { brandError, QuorateError } from "@quorate/runtime/errors";

/**
 * - `invalid-option`: a name, an id or another option cannot be used.
 * - `unsuitable`: a server's settings or version do not allow what was asked of it; the message says what to change.
 * - `over`: a transaction was used after it had ended.
 * - `refused`: a service has refused an action, for the reason in the message.
 * - `unavailable`: the decisions or a participant cannot be reached.
 */
export type TransactionsErrorCode =
  | "invalid-option"
  | "unsuitable"
  | "over"
  | "refused"
  | "unavailable";

export class TransactionsError extends QuorateError<TransactionsErrorCode> {
  static {
    brandError(this, "TransactionsError");
  }

  override readonly name = "TransactionsError";
}
