import { type Clock, systemClock } from "@quorate/runtime";
import { is, type OptionRules, Validator } from "@quorate/runtime/options/internal";
import { StoreError } from "./store-error.ts";

/** Timeouts that every store with a server accepts. */
export interface BackendOptions {
  /**
   * Timeout for one request to the server, in milliseconds. Must be greater than 0. A call that
   * exceeds it rejects with `unreachable`.
   *
   * @default 5_000
   */
  readonly requestTimeoutMs?: number;
  /**
   * Interval at which a waiter polls the server, in milliseconds. Must be greater than 0. Waiters
   * are normally woken by a notification, so this is the longest delay that a lost one can cause.
   *
   * @default 5_000
   */
  readonly pollMs?: number;
}

/** Validates the arguments of the store factories. Throws a `StoreError` with `invalid-option`. */
export const validate: Validator = new Validator(
  (message) => new StoreError("invalid-option", message),
);

/** Spread these into the rules of a store's own options. */
export const BACKEND_OPTION_RULES: OptionRules<BackendOptions> = {
  requestTimeoutMs: is.positiveNumber,
  pollMs: is.positiveNumber,
};

/** Returns the two timeouts of options that have been validated, with their defaults applied. */
export function backendTimeouts(options: BackendOptions): Required<BackendOptions> {
  const { requestTimeoutMs = 5_000, pollMs = 5_000 } = options;
  return { requestTimeoutMs, pollMs };
}

/** Rules for a `dependencies` argument that has a clock. */
export const CLOCK_RULES: OptionRules<{ readonly clock?: unknown }> = {
  clock: is.clock(),
};

/** Validates the `dependencies` of a store that needs only a clock, and returns that clock. */
export function validatedClock(owner: string, dependencies: { readonly clock?: Clock }): Clock {
  return validate.options(owner, dependencies, CLOCK_RULES).clock ?? systemClock;
}
