import { is, type Rule } from "@quorate/runtime/options/internal";
import { CheckerError, validate } from "../checker/checker-error.ts";
import type { Invocation } from "../history/operation.ts";
import type { Model } from "./model.ts";

const MODEL: Rule = is.object("an object with step() and stateKey(), such as registerModel()", [
  "step",
  "stateKey",
]);

/** @throws {CheckerError} `invalid-option`, `invalid-model`. */
export function checkModel<State, Input extends Invocation, Output>(
  model: Model<State, Input, Output>,
): void {
  validate.argument("model", model, MODEL);
  if (model.initial === undefined) {
    throw invalidModel(model, "initial must not be undefined; use null for an empty state");
  }
}

/**
 * Returns the result of one of the model's functions, unless it is a promise. The checker would
 * take a promise for a valid state, and accept every history.
 */
export function synchronous<T>(model: { readonly name: string }, method: string, result: T): T {
  if (!(result instanceof Promise)) return result;
  result.catch(() => {}); // the error below is the one to report
  throw invalidModel(model, `${method}() returned a promise; it must be synchronous`);
}

export function invalidModel({ name }: { readonly name: string }, problem: string): CheckerError {
  return new CheckerError("invalid-model", `model ${name}: ${problem}`);
}
