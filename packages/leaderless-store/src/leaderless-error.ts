import { QuorateError } from "@quorate/runtime/errors";
import { brandError, declareNoEffect } from "@quorate/runtime/errors/internal";
import { Validator } from "@quorate/runtime/options/internal";

/**
 * - `invalid-option`: an option or argument has the wrong type or value.
 * - `invalid-data`: a message, log record, backup or stored set is malformed.
 * - `interrupted`: data changed or a node restarted during a transfer. Start the transfer again.
 * - `not-empty`: the target of a restore already holds keys.
 * - `wrong-directory`: the node's data belongs to another store than that of its peers.
 */
export type LeaderlessErrorCode =
  | "invalid-option"
  | "invalid-data"
  | "interrupted"
  | "not-empty"
  | "wrong-directory";

/** An error of this package other than `UnavailableError`. Check `code` to tell the cases apart. */
export class LeaderlessError extends QuorateError<LeaderlessErrorCode> {
  static {
    brandError(this, "LeaderlessError");
    declareNoEffect(this, ["invalid-option", "invalid-data", "not-empty"]);
  }

  override readonly name = "LeaderlessError";
}

/** Too few nodes responded in time. */
export class UnavailableError extends QuorateError<"unavailable"> {
  static {
    brandError(this, "UnavailableError");
    declareNoEffect(this, ["unavailable"]);
  }

  override readonly name = "UnavailableError";

  constructor(message = "", options?: ErrorOptions) {
    super("unavailable", message, options);
  }
}

export const validate: Validator = new Validator(
  (message) => new LeaderlessError("invalid-option", message),
);

/** Validates data from the network or the disk. */
export const validateData: Validator = new Validator(
  (message) => new LeaderlessError("invalid-data", message),
);
