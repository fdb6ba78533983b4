import * as fc from "fast-check";
import type { Invocation, Model, Operation } from "../../src/checker/index.ts";

/** The random choices for one operation of a linearizable execution. */
interface Step<Input extends Invocation> {
  readonly input: Input;
  readonly client: number;
  /** Time from the call to the effect. `returnAfter` is the time from the effect to the return. */
  readonly callBefore: number;
  readonly returnAfter: number;
  readonly outcome: "returns" | "unknown, took effect" | "unknown, no effect";
}

/** A reference implementation, which returns the next state and the output. */
export interface Reference<State, Input extends Invocation, Output> {
  readonly initial: State;
  readonly apply: (state: State, input: Input) => readonly [State, Output | undefined];
}

/**
 * Generates histories that are linearizable by construction, with concurrent operations and unknown
 * outcomes.
 */
export function linearizableHistory<State, Input extends Invocation, Output>(
  reference: Reference<State, Input, Output>,
  input: fc.Arbitrary<Input>,
  maxLength: number,
): fc.Arbitrary<Operation<Input, Output>[]> {
  const step: fc.Arbitrary<Step<Input>> = fc.record({
    input,
    client: fc.nat(3),
    callBefore: fc.nat(35),
    returnAfter: fc.nat(35),
    outcome: fc.oneof(
      { weight: 8, arbitrary: fc.constant("returns" as const) },
      { weight: 1, arbitrary: fc.constant("unknown, took effect" as const) },
      { weight: 1, arbitrary: fc.constant("unknown, no effect" as const) },
    ),
  });
  return fc.array(step, { maxLength }).map((steps) => {
    let state = reference.initial;
    return steps.map((each, at): Operation<Input, Output> => {
      const takesEffect = 10 * at;
      const client = `client ${each.client}`;
      const call = takesEffect - each.callBefore;
      const open = { client, input: each.input, call, return: null };
      if (each.outcome === "unknown, no effect") return open;
      const [next, output] = reference.apply(state, each.input);
      state = next;
      if (each.outcome === "unknown, took effect") return open;
      return { ...open, output, return: takesEffect + each.returnAfter };
    });
  });
}

/** Replaces the outputs of some operations and shifts some of them in time. */
export function corrupted<Input extends Invocation, Output>(
  history: fc.Arbitrary<Operation<Input, Output>[]>,
  output: fc.Arbitrary<Output | undefined>,
): fc.Arbitrary<Operation<Input, Output>[]> {
  const change = fc.record({ at: fc.nat(6), output, shift: fc.constantFrom(0, 0, -40, 40) });
  return fc.tuple(history, fc.array(change, { maxLength: 3 })).map(([operations, changes]) => {
    const changed = [...operations];
    for (const { at, output: other, shift } of changes) {
      const operation = changed[at];
      if (!operation || operation.return === null) continue;
      const call = operation.call + shift;
      changed[at] = {
        ...operation,
        output: other === undefined ? operation.output : other,
        call,
        return: operation.return + shift,
      };
    }
    return changed;
  });
}

/**
 * Applies the definition directly: searches for a permutation of all completed and some open
 * operations that respects real time and that the model accepts.
 */
export function isLinearizableByBruteForce<State, Input extends Invocation, Output>(
  operations: readonly Operation<Input, Output>[],
  model: Model<State, Input, Output>,
): boolean {
  const isComplete = operations.every((each) => each.return === null);
  if (isComplete) return true;
  return operations.some((first, at) => {
    const others = operations.toSpliced(at, 1);
    const mustWait = others.some((each) => each.return !== null && each.return < first.call);
    if (mustWait) return false;
    const output = first.return === null ? undefined : first.output;
    const state = model.step(model.initial, first.input, output);
    if (state === undefined) return false;
    return isLinearizableByBruteForce(others, { ...model, initial: state });
  });
}
