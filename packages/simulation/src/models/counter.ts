import {
  byKey,
  checkScalarOutput,
  checkValue,
  NUMBER,
  type Model,
  type Scalar,
  unknownOperation,
} from "./model.ts";

/** The operations of `counterModel`. */
export type CounterInput =
  | { readonly op: "read"; readonly key: string }
  | { readonly op: "add"; readonly key: string; readonly value: number };

/** The total that a `read` returned, or the total after an `add`. */
export type CounterOutput = number;

/** A counter per key, starting at 0. `value` may be negative. Totals are exact up to 2^53. */
export function counterModel(): Model<number, CounterInput, CounterOutput> {
  return { name: "counter", initial: 0, step, stateKey, partition: byKey, readOnly };
}

function step(
  state: number,
  input: CounterInput,
  output: CounterOutput | undefined,
): number | undefined {
  checkScalarOutput(input, output);
  switch (input.op) {
    case "read":
      return output === undefined || output === state ? state : undefined;
    case "add": {
      checkValue(input, NUMBER);
      const total = state + input.value;
      return output === undefined || output === total ? total : undefined;
    }
    default:
      throw unknownOperation("counter", input);
  }
}

function stateKey(state: number): Scalar {
  return state;
}

function readOnly(input: CounterInput): boolean {
  return input.op === "read";
}
