import * as fc from "fast-check";
import { boundedDisorder, type WatermarkStrategy } from "../src/index.ts";

export interface Event {
  readonly key: string;
  readonly atMs: number;
  readonly value: number;
  /** The index in the stream. */
  readonly n: number;
}

export const BOUND_MS = 20;

export const inBound: WatermarkStrategy<Event> = boundedDisorder(({ atMs }) => atMs, BOUND_MS);

/** Generates events that are out of order by at most `disorderMs`. */
export function events(disorderMs: number = BOUND_MS): fc.Arbitrary<readonly Event[]> {
  return fc
    .array(
      fc.record({
        key: fc.constantFrom("a", "b", "c"),
        atMs: fc.nat(200),
        value: fc.integer({ min: -5, max: 5 }),
        delayMs: fc.nat(disorderMs),
      }),
      // Without `size`, fast-check generates at most ten elements.
      { maxLength: 60, size: "max" },
    )
    .map((generated) =>
      generated
        .toSorted((a, b) => a.atMs + a.delayMs - (b.atMs + b.delayMs))
        .map(({ key, atMs, value }, n) => ({ key, atMs, value, n })),
    );
}

/** Serializes and sorts results, to compare them regardless of order. */
export function sorted(results: readonly unknown[]): readonly string[] {
  return results.map((result) => JSON.stringify(result)).toSorted();
}
