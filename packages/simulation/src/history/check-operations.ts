import { is, describeValue, type Rule } from "@quorate/runtime/options/internal";
import { CheckerError, validate } from "../checker/checker-error.ts";
import type { Invocation, Operation } from "./operation.ts";

export const OPERATIONS: Rule = is.iterable(
  "an array of operations, such as history.operations or the result of parseHistory()",
);

/**
 * Returns `operations` as an array, after checking the shape and times of each one.
 *
 * @throws {CheckerError} `invalid-option`, `malformed-history`.
 */
export function checkedOperations<Input extends Invocation, Output>(
  operations: readonly Operation<Input, Output>[],
): readonly Operation<Input, Output>[] {
  validate.argument("operations", operations, OPERATIONS);
  const all = Array.isArray(operations) ? operations : Array.from(operations);
  for (let index = 0; index < all.length; index++) {
    const problem = findProblem(all[index]);
    if (problem) throw new CheckerError("malformed-history", `operation ${index}: ${problem}`);
  }
  return all;
}

function findProblem(operation: Operation | undefined): string | undefined {
  if (typeof operation !== "object" || operation === null) {
    return `must be an object, not ${describeValue(operation)}`;
  }
  const { input, output, call, return: returned } = operation;
  if (typeof input !== "object" || input === null) {
    return `input must be an object such as { op, key }, not ${describeValue(input)}`;
  }
  if (typeof call !== "number" || Number.isNaN(call)) {
    return `call must be a number, not ${describeValue(call)}`;
  }
  if (output instanceof Promise) return "output is a promise; await it before recording it";
  if (returned === null) return undefined;
  if (typeof returned !== "number" || Number.isNaN(returned)) {
    return `return must be a number or null, not ${describeValue(returned)}`;
  }
  return call <= returned ? undefined : `return (${returned}) is before call (${call})`;
}
