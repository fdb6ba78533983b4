import { is, type Rule, secret, Validator } from "@quorate/runtime/options/internal";
import { TransportError } from "./transport-error.ts";

/** Validates the options and arguments of this package. Throws `invalid-option`. */
export const validate: Validator = new Validator(
  (message) => new TransportError("invalid-option", message),
);

/** Maximum length of a node ID, cluster ID or protocol name, in bytes of UTF-8. */
export const MAX_NAME_BYTES = 255;

/** The longest delay that `setTimeout` supports. */
export const MAX_TIMEOUT_MS: number = 2 ** 31 - 1;

const encoder = new TextEncoder();

/** A node ID, cluster ID or protocol name. */
export const NAME: Rule = {
  expected: `a string of 1 to ${MAX_NAME_BYTES} bytes of UTF-8`,
  accepts: (value) =>
    typeof value === "string" &&
    value !== "" &&
    // A UTF-16 code unit takes at most 3 bytes, so short names need not be encoded.
    (value.length * 3 <= MAX_NAME_BYTES || encoder.encode(value).length <= MAX_NAME_BYTES),
};

/** A message or a stream chunk. A wrong value may contain secrets, so errors name only its type. */
export const PAYLOAD: Rule = secret(is.bytes);

/** The timeout of one call. `Infinity` disables it. */
export const CALL_TIMEOUT: Rule = {
  expected: "a number greater than 0",
  accepts: (value) => typeof value === "number" && value > 0,
};

/** Rules for the dependencies that every transport takes. */
export const DEPENDENCY_RULES: { readonly clock: Rule; readonly random: Rule } = {
  clock: is.clock(),
  random: is.random("next", "fork"),
};
