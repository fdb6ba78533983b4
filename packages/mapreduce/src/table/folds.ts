import { messageOf } from "@quorate/runtime/options";
import type { ByteSink } from "../codec/bytes.ts";
import type { Codec } from "../codec/codec.ts";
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
 */
export function sum(left: number, right: number): number {
  return left + right;
}

/** Returns the larger number. Like `sum`, it has a fast path as `combine`. */
export function max(left: number, right: number): number {
  return Math.max(left, right);
}

/** Returns the smaller number. Like `sum`, it has a fast path as `combine`. */
export function min(left: number, right: number): number {
  return Math.min(left, right);
}
