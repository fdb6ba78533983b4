import { checkMethods } from "../../base/check-function.ts";
import { rejectPromise } from "../../base/check-results.ts";
import { StreamError } from "../../base/stream-error.ts";

/**
 * Folds values into an accumulator, which must be data that the state codec can encode. `add` and
 * `merge` may modify their first argument, and must return the accumulator.
 */
export interface Aggregate<In, Acc, Out> {
  /** Returns a new, empty accumulator. */
  readonly create: () => Acc;
  readonly add: (accumulator: Acc, value: In) => Acc;
  /** Computes the result. The operator emits a copy if a later `add` could change it. */
  readonly result: (accumulator: Acc) => Out;
  /**
   * Combines two accumulators. The result must equal that of adding the values of `other` to
   * `accumulator`. Session windows need it, and it makes sliding windows faster.
   */
  readonly merge?: (accumulator: Acc, other: Acc) => Acc;
}

export function checkAggregate<In, Acc, Out>(aggregate: Aggregate<In, Acc, Out>): void {
  checkMethods("the aggregate", aggregate, ["create", "add", "result"], ["merge"]);
}

/** Adds a value to an accumulator, which is `undefined` before the first value. */
export function accumulate<In, Acc>(
  aggregate: Pick<Aggregate<In, Acc, unknown>, "create" | "add">,
  before: Acc | undefined,
  value: In,
): Acc {
  const after = aggregate.add(before === undefined ? aggregate.create() : before, value);
  if (after === undefined && aggregate.create() !== undefined) throw missingReturn("add");
  rejectPromise("add", after);
  return after;
}

/** Calls a reduce function, and rejects the `undefined` of a forgotten `return`. */
export function applyReduce<T>(reduce: (before: T, value: T) => T, before: T, value: T): T {
  const after = reduce(before, value);
  if (after === undefined && value !== undefined) throw missingReturn("reduce");
  rejectPromise("reduce", after);
  return after;
}

export function missingReturn(name: string): StreamError {
  const message = `${name} returned undefined; it must return the accumulated value`;
  return new StreamError("record-failed", message);
}
