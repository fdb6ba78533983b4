import { describeValue, type Rule } from "@quorate/runtime/options/internal";
import { CheckerError } from "../checker/checker-error.ts";
import type { Invocation } from "../history/operation.ts";

/** A primitive value, which can be compared with `===`. */
export type Scalar = string | number | boolean | null;

/**
 * The sequential specification that a history is checked against. All functions must be pure and
 * synchronous, and must not modify a state.
 */
export interface Model<State, Input extends Invocation = Invocation, Output = unknown> {
  readonly name: string;
  /** The initial state. No state may be `undefined`. */
  readonly initial: State;
  /**
   * Returns the state after `input` takes effect in `state` with the result `output`, or
   * `undefined` if that is impossible. Any other value, including `false` and `null`, counts as a
   * state. An `output` of `undefined` matches any result.
   *
   * @throws {CheckerError} `unknown-operation`.
   */
  step(state: State, input: Input, output: Output | undefined): State | undefined;
  /** Returns a key that is equal for two states exactly when the states are equal. */
  stateKey(state: State): Scalar;
  /**
   * Returns the name of the independent object that the operation applies to. Each partition has
   * its own state and is checked separately, which is by far the largest speedup. By default, all
   * operations share one state.
   */
  partition?(input: Input): string;
  /**
   * Whether the operation, with this result, leaves every state unchanged, like a read or a failed
   * compareAndSet. This prunes the search and allows smaller violations. By default, no operation
   * is read-only.
   */
  readOnly?(input: Input, output: Output | undefined): boolean;
  /**
   * Returns the values that the operation writes, removes or observes, for minimizing violations. A
   * linearizable history must stay linearizable when all operations connected by shared values are
   * removed together. Return `"all"`, the default, if this operation makes that untrue. An
   * operation with an empty list is never removed and does not prevent removing others.
   */
  values?(input: Input, output: Output | undefined): readonly Scalar[] | "all";
}

/** Partitions operations by their key. */
export function byKey(input: Invocation): string {
  return input.key;
}

/** The error for an operation that a built-in model does not define. */
export function unknownOperation(model: string, input: Invocation): CheckerError {
  const message = `the ${model} model has no operation ${describeValue(input.op)}`;
  return new CheckerError("unknown-operation", message);
}

/** Objects and NaN are excluded because `===` would report equal values as different. */
export const SCALAR: Rule = {
  expected: "a string, number, boolean or null",
  accepts: (value) =>
    value === null || (value !== undefined && typeof value !== "object" && !Number.isNaN(value)),
};

export const NUMBER: Rule = { expected: "a finite number", accepts: Number.isFinite };

export const EXPECTED_AND_UPDATE: Rule = {
  expected: `{ expected, update }, each ${SCALAR.expected}`,
  accepts(value) {
    const { expected, update } = (value ?? {}) as Record<string, unknown>;
    return SCALAR.accepts(expected) && SCALAR.accepts(update);
  },
};

/** Throws `malformed-history` unless `rule` accepts the operation's `value`. */
export function checkValue({ op, key, value }: Invocation, rule: Rule): void {
  if (rule.accepts(value)) return;
  throw new CheckerError(
    "malformed-history",
    `the value of ${op} on ${describeValue(key)} must be ${rule.expected}, ` +
      `not ${describeValue(value)}`,
  );
}

/** Throws `malformed-history` for an output, such as a Buffer, that `===` could never match. */
export function checkScalarOutput({ op, key }: Invocation, output: unknown): void {
  if (typeof output !== "object" || output === null) return;
  throw new CheckerError(
    "malformed-history",
    `the output of ${op} on ${describeValue(key)} must be ${SCALAR.expected}, ` +
      `not ${describeValue(output)}; encode bytes and objects as strings`,
  );
}
