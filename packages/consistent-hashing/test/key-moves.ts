import * as fc from "fast-check";
import { type Locator } from "../src/index.ts";
import { ALGORITHMS, keys } from "./all-algorithms.ts";

export const KEYS = keys(1_000);

export function located(locator: Locator): string[] {
  return KEYS.map((key) => locator.locate(key));
}

/** Returns [from, to] for each key that changed owner. */
export function moves(before: readonly string[], after: readonly string[]): [string, string][] {
  return before.flatMap((from, index) => {
    const to = after[index] as string;
    return from === to ? [] : [[from, to] as [string, string]];
  });
}

/** Returns the moves whose source is not the `allowed` node. */
export function movesNotFrom(before: readonly string[], after: readonly string[], allowed: string) {
  return moves(before, after).filter(([from]) => from !== allowed);
}

/** Returns the moves whose destination is not the `allowed` node. */
export function movesNotTo(before: readonly string[], after: readonly string[], allowed: string) {
  return moves(before, after).filter(([, to]) => to !== allowed);
}

const MINIMAL = Object.entries(ALGORITHMS).filter(([name]) => name !== "maglev");
export const REMOVABLE = MINIMAL.filter(([name]) => name !== "jump");

/** Generates nodes with integer weights and distinct names of any valid characters. */
export const nodeSets = fc.uniqueArray(
  fc.record({
    name: fc.oneof(
      fc.string({ minLength: 1, maxLength: 12 }),
      fc.string({ unit: "grapheme", minLength: 1, maxLength: 6 }),
    ),
    weight: fc.integer({ min: 1, max: 4 }),
  }),
  { selector: ({ name }) => name, minLength: 2, maxLength: 12 },
);
