import { QuorateError } from "@quorate/runtime/errors";
import { brandError } from "@quorate/runtime/errors/internal";
import { Validator } from "@quorate/runtime/options/internal";

/**
 * The codes of `RegistryError`. The list is closed, so a `switch` over it can be exhaustive.
 *
 * - `invalid-option`: an option or argument has the wrong type or range. The message names it.
 * - `unavailable`: the store did not serve a read or confirm a write in time. Retry the read, or
 *   use a watch. A registration retries automatically.
 * - `stopped`: the store's client was stopped. Stop registrations and watches before the client.
 * - `superseded`: another process has registered the same instance ID. Give each process its own.
 * - `malformed-record`: a key under the registry's prefix does not hold a valid instance. Give the
 *   registry its own prefix.
 */
export type RegistryErrorCode =
  | "invalid-option"
  | "unavailable"
  | "stopped"
  | "superseded"
  | "malformed-record";

/** The error class of this package. */
export class RegistryError extends QuorateError<RegistryErrorCode> {
  static {
    brandError(this, "RegistryError");
  }

  override readonly name = "RegistryError";
}

export const validate: Validator = new Validator(
  (message) => new RegistryError("invalid-option", message),
);
