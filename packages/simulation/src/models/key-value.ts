import {
  byKey,
  checkScalarOutput,
  checkValue,
  EXPECTED_AND_UPDATE,
  SCALAR,
  type Model,
  type Scalar,
  unknownOperation,
} from "./model.ts";

/** The operations of `keyValueModel`. */
export type KeyValueInput =
  | { readonly op: "get" | "delete"; readonly key: string }
  | { readonly op: "put" | "append"; readonly key: string; readonly value: string }
  | {
      readonly op: "compareAndSet";
      readonly key: string;
      /** An `expected` of `null` requires the key to be absent. */
      readonly value: { readonly expected: string | null; readonly update: string };
    };

/**
 * The result of an operation. The result of a `put` is ignored.
 *
 * - `get`: the value, or `null` if the key is absent.
 * - `delete`: whether the key existed.
 * - `compareAndSet`: whether the value matched.
 * - `append`: the complete new value.
 */
export type KeyValueOutput = string | boolean | null;

/** The value of a key, or `null` if it is absent. */
export type KeyValueState = string | null;

/** A key-value store with independent keys. Does not model ranges or multi-key transactions. */
export function keyValueModel(): Model<KeyValueState, KeyValueInput, KeyValueOutput> {
  return { name: "key-value", initial: null, step, stateKey, partition: byKey, readOnly, values };
}

function step(
  state: KeyValueState,
  input: KeyValueInput,
  output: KeyValueOutput | undefined,
): KeyValueState | undefined {
  if (input.op !== "put") checkScalarOutput(input, output);
  switch (input.op) {
    case "get":
      return outputMatches(output, state) ? state : undefined;
    case "put":
      checkValue(input, SCALAR);
      return input.value;
    case "delete":
      return outputMatches(output, state !== null) ? null : undefined;
    case "append": {
      checkValue(input, SCALAR);
      const appended = (state ?? "") + input.value;
      return outputMatches(output, appended) ? appended : undefined;
    }
    case "compareAndSet": {
      checkValue(input, EXPECTED_AND_UPDATE);
      const matches = state === input.value.expected;
      if (!outputMatches(output, matches)) return undefined;
      return matches ? input.value.update : state;
    }
    default:
      throw unknownOperation("key-value", input);
  }
}

function outputMatches(output: KeyValueOutput | undefined, expected: KeyValueOutput): boolean {
  return output === undefined || output === expected;
}

function stateKey(state: KeyValueState): Scalar {
  return state;
}

function readOnly(input: KeyValueInput, output: KeyValueOutput | undefined): boolean {
  if (input.op === "get") return true;
  return (input.op === "delete" || input.op === "compareAndSet") && output === false;
}

function values(
  input: KeyValueInput,
  output: KeyValueOutput | undefined,
): readonly Scalar[] | "all" {
  switch (input.op) {
    case "get":
      return output === undefined ? [] : [output];
    case "put":
      return [input.value];
    case "delete":
      // A delete that found the key depends on some value having been written.
      return output === true ? "all" : [null];
    case "append":
      return "all";
    case "compareAndSet":
      return output === false ? "all" : [input.value.expected, input.value.update];
    default:
      throw unknownOperation("key-value", input);
  }
}
