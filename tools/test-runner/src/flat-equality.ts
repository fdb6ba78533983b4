/**
 * Lets `toEqual` and similar matchers recognize equal bytes and equal lists of primitives quickly.
 * vitest lists every index as a property name, which is slow for large data.
 */
import { isDeepStrictEqual, types } from "node:util";
import { expect } from "vitest";

function isFlat(value: unknown): boolean {
  if (Array.isArray(value)) return value.every((item) => typeof item !== "object");
  return types.isTypedArray(value);
}

// `undefined` leaves every other verdict to vitest.
expect.addEqualityTesters([(a, b) => (isFlat(a) && isDeepStrictEqual(a, b)) || undefined]);
