import { is, type Rule, Validator } from "@quorate/runtime/options/internal";
import { SimulationError } from "./simulation-error.ts";

export const validate: Validator = new Validator(
  (message) => new SimulationError("invalid-option", message),
);

export const PROBABILITY: Rule = is.number({ min: 0, max: 1 });
export const DURATION: Rule = is.number({ min: 0 });
export const DURATION_OR_INFINITY: Rule = is.number({ min: 0, max: Infinity });
export const SEED: Rule = is.either(is.string, is.number());

/** Throws `invalid-option` unless `min <= mean <= max`. The mean is optional. */
export function checkRange(
  name: string,
  range: { readonly min: number; readonly mean?: number; readonly max: number },
): void {
  const { min, mean = min, max } = range;
  if (min <= mean && mean <= max) return;
  const order = range.mean === undefined ? "min <= max" : "min <= mean <= max";
  const message = `${name} must satisfy ${order}, not ${JSON.stringify(range)}`;
  throw new SimulationError("invalid-option", message);
}

export function isThenable(value: unknown): value is PromiseLike<unknown> {
  return typeof (value as PromiseLike<unknown> | null | undefined)?.then === "function";
}

/**
 * Returns the result of a user's predicate. Throws `invalid-option` for a promise, which is truthy
 * and would make every check pass.
 */
export function requireSynchronous(name: string, result: boolean): boolean {
  const value: unknown = result;
  if (!isThenable(value)) return result;
  value.then(undefined, () => {}); // the error below is the one to report
  const message = `${name} returned a promise; it must be synchronous and return a boolean`;
  throw new SimulationError("invalid-option", message);
}
