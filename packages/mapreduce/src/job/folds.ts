import { messageOf } from "@quorate/runtime/options/internal";
import type { ByteSink } from "../codec/bytes.ts";
import { type Codec, refuse } from "../codec/codec.ts";
import { MapReduceError } from "../mapreduce-error.ts";

/**
 * Encodes a value that `combine` returned.
 *
 * @throws {MapReduceError} `bad-record` without a place, because many records made the value.
 */
export function writeCombined<V>(codec: Codec<V>, value: V, into: ByteSink): void {
  try {
    codec.write(value, into);
  } catch (cause) {
    const message = `combine returned a value that cannot be encoded: ${messageOf(cause)}`;
    throw new MapReduceError("bad-record", message, { cause });
  }
}

/**
 * Adds two numbers. Use it as `combine`; it runs faster than an equivalent function of your own.
 *
 * @throws {MapReduceError} `bad-record` for a string or an object, which `+` would concatenate.
 */
export function sum(left: number, right: number): number {
  const total = left + right;
  return typeof total === "string" ? refuseOperand("sum", left, right) : total;
}

/** Returns the larger number. Like `sum`, it has a fast path as `combine`. */
export function max(left: number, right: number): number {
  return checked("max", Math.max(left, right), left, right);
}

/** Returns the smaller number. Like `sum`, it has a fast path as `combine`. */
export function min(left: number, right: number): number {
  return checked("min", Math.min(left, right), left, right);
}

/** `Math.max` and `Math.min` return NaN for a value that is not a number, such as a date string. */
function checked(name: string, result: number, left: number, right: number): number {
  if (!Number.isNaN(result) || (typeof left === "number" && typeof right === "number"))
    return result;
  return refuseOperand(name, left, right);
}

function refuseOperand(name: string, left: unknown, right: unknown): never {
  refuse(`${name} takes numbers`, typeof left === "number" ? right : left);
}
