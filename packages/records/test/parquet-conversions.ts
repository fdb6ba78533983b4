import * as fc from "fast-check";
import type { DecodedArray, SchemaElement } from "hyparquet";
import { type ColumnDecoder, convertValues, PARSERS } from "../src/parquet/convert-values.ts";

export type Type = Omit<SchemaElement, "name">;

export const RUNS = { numRuns: 5_000, seed: 133 };
export const NS_PER_DAY = 86_400_000_000_000n;
/** 1970, two ends of February, and the ends of the four-digit years and of `Date`. */
export const EDGE_DAYS = [0, -25_508, 11_017, -719_528, 2_932_897, -1e8, 1e8];

/** Signed integers of every magnitude, and those around the given ones and the extremes. */
export function integers(bits: number, edges: readonly bigint[] = []): fc.Arbitrary<bigint> {
  const limit = 2n ** BigInt(bits - 1);
  const anySize = fc
    .tuple(fc.noBias(fc.bigInt(-limit, limit - 1n)), fc.noBias(fc.bigInt(0n, BigInt(bits))))
    .map(([value, shift]) => value >> shift);
  const nearEdge = fc
    .tuple(fc.constantFrom(limit, 2n ** 32n, 2n ** 53n, -(2n ** 53n), ...edges), fc.bigInt(-2n, 2n))
    .map(([edge, distance]) => edge + distance);
  const tens = anySize.map((value) => (value / 1_000_000n) * 1_000_000n);
  return fc.oneof(anySize, nearEdge, tens).map((value) => BigInt.asIntN(bits, value));
}

export const days = integers(32, EDGE_DAYS.map(BigInt)).map(Number);

export function converted(type: Type, values: DecodedArray): DecodedArray {
  const decoder = { element: { name: "v", ...type }, parsers: PARSERS, utf8: false };
  return convertValues(values, decoder as ColumnDecoder);
}

export function expectedTimestamp(ticks: bigint, digits: number): string {
  const perMs = 10n ** BigInt(digits - 3);
  const rest = ((ticks % perMs) + perMs) % perMs;
  const date = new Date(Number((ticks - rest) / perMs));
  if (Number.isNaN(date.getTime())) return ticks < 0n ? "-infinity" : "infinity";
  const fraction = rest === 0n ? "" : String(rest).padStart(digits - 3, "0");
  return `${date.toISOString().slice(0, -1)}${fraction}Z`;
}
