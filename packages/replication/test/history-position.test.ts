import * as fc from "fast-check";
import { expect, test } from "vitest";
import {
  formatMark,
  LOST,
  markIn,
  ordinalIn,
  partsOf,
  placeOf,
  POSITION_RULE,
  positionOf,
  storeIn,
} from "../src/replicate/entries/position.ts";

const STORE = "0123456789ab";
/** Small values make ties common, so that the later fields decide. */
const upTo = (max: number): fc.Arbitrary<number> =>
  fc.oneof(fc.nat(1), fc.integer({ min: 0, max }));
const fields = fc.tuple(upTo(2 ** 32 - 1), upTo(2 ** 48 - 1), upTo(2 ** 48 - 1), upTo(LOST));

function format([epoch, timeMs, index, ordinal]: [number, number, number, number]): string {
  return positionOf(placeOf(formatMark({ epoch, timeMs, index }), ordinal), STORE);
}

test("a position returns its parts, and sorts by epoch, time, index and call", async () => {
  await fc.assert(
    fc.property(fields, fields, (a, b) => {
      const position = format(a);
      const { epoch, timeMs, index } = partsOf(markIn(position));
      expect([epoch, timeMs, index, ordinalIn(position), storeIn(position)]).toEqual([...a, STORE]);
      expect(POSITION_RULE.accepts(position)).toBe(true);
      const differs = a.findIndex((value, at) => value !== b[at]);
      expect(position < format(b)).toBe(differs !== -1 && a[differs]! < b[differs]!);
    }),
  );
});
