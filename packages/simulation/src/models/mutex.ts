import { CheckerError } from "../checker/checker-error.ts";
import { byKey, checkValue, NUMBER, type Model, type Scalar, unknownOperation } from "./model.ts";

/** The operations of `mutexModel`. */
export type MutexInput =
  /** Acquires the lock. */
  | { readonly op: "acquire"; readonly key: string }
  /** Releases the lock that was acquired with the token `value`. */
  | { readonly op: "release"; readonly key: string; readonly value: number }
  /**
   * Revokes the lock from the holder of the token `value`, or with `null` from a holder whose
   * `acquire` never returned. For a lock with a lease, record an open `expire` with each `acquire`,
   * so that the lock can be lost at any later time.
   */
  | { readonly op: "expire"; readonly key: string; readonly value: number | null }
  /** Writes to the protected resource with the fencing token `value`. */
  | { readonly op: "use"; readonly key: string; readonly value: number };

/**
 * The result of an operation.
 *
 * - `acquire`: the fencing token, or `null` if another client holds the lock. Record an `acquire`
 *   that had no effect for any other reason with `History.fail`.
 * - `release`: whether the lock was held with that token.
 * - `use`: whether the resource accepted the write.
 */
export type MutexOutput = number | boolean | null;

/** The state of one lock in `mutexModel`. */
export interface MutexState {
  /**
   * The holder's token, `"unknown"` if its `acquire` never returned, or `null` if the lock is free.
   */
  readonly held: number | "unknown" | null;
  /** The highest token issued. */
  readonly given: number;
  /** The highest token that the resource accepted. */
  readonly used: number;
}

/**
 * A lock per key, with fencing tokens above 0. There is at most one holder, each token is higher
 * than all earlier ones, and the resource rejects a token lower than one it has accepted.
 *
 * Source: M. Kleppmann, "How to do distributed locking", 2016.
 */
export function mutexModel(): Model<MutexState, MutexInput, MutexOutput> {
  const initial: MutexState = { held: null, given: 0, used: 0 };
  return { name: "mutex", initial, step, stateKey, partition: byKey, readOnly, values };
}

function step(
  state: MutexState,
  input: MutexInput,
  output: MutexOutput | undefined,
): MutexState | undefined {
  switch (input.op) {
    case "acquire":
      return acquire(state, output);
    case "release":
      checkValue(input, NUMBER);
      if (output === false) return state.held === input.value ? undefined : state;
      if (!mayHold(state, input.value)) return output === undefined ? state : undefined;
      return free(state, input.value);
    case "expire":
      if (input.value === null) return state.held === "unknown" ? free(state, 0) : undefined;
      checkValue(input, NUMBER);
      return mayHold(state, input.value) ? free(state, input.value) : undefined;
    case "use": {
      checkValue(input, NUMBER);
      const passes = input.value >= state.used;
      if (output !== undefined && output !== passes) return undefined;
      return passes ? { ...state, used: input.value } : state;
    }
    default:
      throw unknownOperation("mutex", input);
  }
}

function acquire(state: MutexState, output: MutexOutput | undefined): MutexState | undefined {
  if (typeof output === "bigint") {
    const message = "the output of acquire is a bigint; record the token as Number(token)";
    throw new CheckerError("malformed-history", message);
  }
  if (output === null) return state.held === null ? undefined : state;
  if (state.held !== null) return undefined;
  if (output === undefined) return { ...state, held: "unknown" };
  if (typeof output !== "number" || output <= state.given) return undefined;
  return { ...state, held: output, given: output };
}

/**
 * An `acquire` that never returned may have been issued any new token, which its client may know.
 */
function mayHold({ held, given }: MutexState, token: number): boolean {
  return held === token || (held === "unknown" && token > given);
}

function free(state: MutexState, token: number): MutexState {
  return { ...state, held: null, given: Math.max(state.given, token) };
}

function stateKey({ held, given, used }: MutexState): Scalar {
  return `${held} ${given} ${used}`;
}

function readOnly(input: MutexInput, output: MutexOutput | undefined): boolean {
  if (input.op === "acquire") return output === null;
  return (input.op === "release" || input.op === "use") && output === false;
}

function values(input: MutexInput, output: MutexOutput | undefined): readonly Scalar[] | "all" {
  switch (input.op) {
    case "acquire":
      if (output === undefined) return [];
      return output === null ? "all" : [output];
    case "use":
      return output === false ? "all" : [input.value];
    case "release":
    case "expire":
      return input.value === null ? [] : [input.value];
    default:
      throw unknownOperation("mutex", input);
  }
}
