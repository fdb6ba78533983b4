import { byKey, checkValue, SCALAR, type Model, type Scalar, unknownOperation } from "./model.ts";

/** The operations of `setModel`. */
export type SetInput =
  | { readonly op: "add" | "remove" | "contains"; readonly key: string; readonly value: Scalar }
  | { readonly op: "read"; readonly key: string };

/**
 * The result of an operation.
 *
 * - `read`: all elements, once each and in any order.
 * - `contains`: whether the value is in the set.
 * - `add` and `remove`: whether the set changed.
 */
export type SetOutput = boolean | readonly Scalar[];

/** A set per key, initially empty. */
export function setModel(): Model<ReadonlySet<Scalar>, SetInput, SetOutput> {
  const initial = new Set<Scalar>();
  return { name: "set", initial, step, stateKey, partition: byKey, readOnly, values };
}

function step(
  state: ReadonlySet<Scalar>,
  input: SetInput,
  output: SetOutput | undefined,
): ReadonlySet<Scalar> | undefined {
  if (input.op === "read") return listsElements(output, state) ? state : undefined;
  const has = state.has(input.value);
  switch (input.op) {
    case "contains":
      checkValue(input, SCALAR);
      return output === undefined || output === has ? state : undefined;
    case "add":
      checkValue(input, SCALAR);
      if (output !== undefined && output === has) return undefined;
      return has ? state : new Set(state).add(input.value);
    case "remove":
      checkValue(input, SCALAR);
      if (output !== undefined && output !== has) return undefined;
      return has ? new Set([...state].filter((each) => each !== input.value)) : state;
    default:
      throw unknownOperation("set", input);
  }
}

function listsElements(output: SetOutput | undefined, state: ReadonlySet<Scalar>): boolean {
  if (output === undefined) return true;
  if (!Array.isArray(output) || output.length !== state.size) return false;
  const read = new Set<Scalar>(output);
  return read.size === state.size && [...read].every((each) => state.has(each));
}

function stateKey(state: ReadonlySet<Scalar>): Scalar {
  return [...state]
    .map((value) => JSON.stringify(value))
    .sort()
    .join("\n");
}

function readOnly(input: SetInput): boolean {
  return input.op === "read" || input.op === "contains";
}

function values(input: SetInput): readonly Scalar[] | "all" {
  return input.op === "read" ? "all" : [input.value];
}
