import { is, type OptionRules, required, type Rule } from "@quorate/runtime/options/internal";
import { isPlainRecord } from "../instance.ts";
import { RegistryError, validate } from "../registry-error.ts";
import type { Check } from "./check.ts";

/** Options for `Registry.register`. */
export interface RegisterOptions {
  /**
   * TTL of the instance's lease, as an integer number of seconds. If the process crashes or cannot
   * reach the store, the instance is removed after about this long.
   *
   * @default 10
   */
  readonly ttlSeconds?: number;
  /** Health checks by name. The name `self` is reserved for `Registration.report`. */
  readonly checks?: Readonly<Record<string, Check>>;
  /**
   * Removes the instance from the store after it has been critical for this long, in ms. It is
   * registered again when it recovers.
   *
   * @default Infinity
   */
  readonly deregisterAfterCriticalMs?: number;
  /** Aborts the `register` call. It has no effect once the call has resolved. */
  readonly signal?: AbortSignal;
}

export type RegisterSettings = Required<Omit<RegisterOptions, "signal">> & {
  readonly signal?: AbortSignal;
};

/** A time in ms. Infinity is allowed. */
export const DURATION: Rule = {
  expected: "a number greater than 0",
  accepts: (value) => typeof value === "number" && value > 0,
};

const RULES: OptionRules<RegisterOptions> = {
  ttlSeconds: is.integer({ min: 1 }),
  checks: { expected: "an object of checks by name", accepts: isPlainRecord },
  deregisterAfterCriticalMs: DURATION,
  signal: is.abortSignal,
};

const CHECK = is.options<Check>({
  check: required(is.function),
  intervalMs: DURATION,
  timeoutMs: DURATION,
  healthyThreshold: is.integer({ min: 1 }),
  unhealthyThreshold: is.integer({ min: 1 }),
});

/** Validates the options of `register` and applies their defaults. */
export function registerSettings(options: RegisterOptions | undefined): RegisterSettings {
  const checked = validate.options("register", options, RULES);
  for (const [name, check] of Object.entries(checked.checks ?? {})) {
    if (name === "self") {
      const message = 'the check name "self" is reserved for report(); choose another name';
      throw new RegistryError("invalid-option", message);
    }
    validate.argument(`checks.${name}`, check, CHECK);
  }
  return { ttlSeconds: 10, checks: {}, deregisterAfterCriticalMs: Infinity, ...checked };
}
