import { brandError } from "./error-brand.ts";
import { QuorateError } from "./errors.ts";
import { Validator } from "./options/validator.ts";

/** `invalid-option`: an option or argument has the wrong type or is out of range. */
export type RuntimeErrorCode = "invalid-option";

/** Thrown for an invalid argument. File operations report a `FileSystemError` instead. */
export class RuntimeError extends QuorateError<RuntimeErrorCode> {
  static {
    brandError(this, "RuntimeError");
  }

  override readonly name = "RuntimeError";
}

export const validate: Validator = new Validator(
  (message) => new RuntimeError("invalid-option", message),
);
