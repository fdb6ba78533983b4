import { validate } from "../checker/checker-error.ts";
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

/** The operations of `registerModel`. */
export type RegisterInput =
  | { readonly op: "read"; readonly key: string }
  | { readonly op: "write"; readonly key: string; readonly value: Scalar }
  | {
      readonly op: "compareAndSet";
      readonly key: string;
      readonly value: { readonly expected: Scalar; readonly update: Scalar };
    };

/**
 * The value that a `read` returned, or whether a `compareAndSet` matched. Ignored for a `write`.
 */
export type RegisterOutput = Scalar;

/** A register per key, with read, write and compare-and-set. Each one starts as `initial`. */
export function registerModel(
  initial: Scalar = null,
): Model<Scalar, RegisterInput, RegisterOutput> {
  validate.argument("initial", initial, SCALAR);
  return { name: "register", initial, step, stateKey, partition: byKey, readOnly, values };
}

function step(
  state: Scalar,
  input: RegisterInput,
  output: RegisterOutput | undefined,
): Scalar | undefined {
  if (input.op !== "write") checkScalarOutput(input, output);
  switch (input.op) {
    case "read":
      return output === undefined || output === state ? state : undefined;
    case "write":
      checkValue(input, SCALAR);
      return input.value;
    case "compareAndSet": {
      checkValue(input, EXPECTED_AND_UPDATE);
      const matches = state === input.value.expected;
      if (output !== undefined && output !== matches) return undefined;
      return matches ? input.value.update : state;
    }
    default:
      throw unknownOperation("register", input);
  }
}

function stateKey(state: Scalar): Scalar {
  return state;
}

function readOnly(input: RegisterInput, output: RegisterOutput | undefined): boolean {
  return input.op === "read" || (input.op === "compareAndSet" && output === false);
}

function values(
  input: RegisterInput,
  output: RegisterOutput | undefined,
): readonly Scalar[] | "all" {
  switch (input.op) {
    case "read":
      return output === undefined ? [] : [output];
    case "write":
      return [input.value];
    case "compareAndSet":
      // A failed compareAndSet depends on some other value having been written.
      return output === false ? "all" : [input.value.expected, input.value.update];
    default:
      throw unknownOperation("register", input);
  }
}
