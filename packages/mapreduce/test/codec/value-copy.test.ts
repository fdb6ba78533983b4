import * as fc from "fast-check";
import { expect, it } from "vitest";
import { copyJson, CopyReport, NOT_COPIED } from "../../src/codec/value-copy.ts";

const member = fc.oneof(
  { weight: 10, arbitrary: fc.double({ noNaN: true, noDefaultInfinity: true }) },
  { weight: 1, arbitrary: fc.constantFrom(0, -0, NaN, Infinity, undefined, null, "1", [1]) },
);
const names = fc.oneof(
  { weight: 5, arbitrary: fc.constant(["sum", "class"]) },
  { weight: 1, arbitrary: fc.shuffledSubarray(["sum", "class", "a b", "1", "__proto__"]) },
);
const object = fc
  .tuple(names, fc.array(member, { minLength: 5, maxLength: 5 }))
  .map(([keys, values]) => Object.fromEntries(keys.map((key, at) => [key, values[at]])));

const isExact = (value: unknown): boolean =>
  value !== undefined && ![-0, NaN, Infinity].some((lossy) => Object.is(lossy, value));

it("an object is copied as JSON would deliver it or not at all, whatever was copied before", async () => {
  const property = fc.property(fc.array(object, { maxLength: 30 }), (objects) => {
    const report = new CopyReport();
    for (const original of objects) {
      const copy = copyJson(original, report);
      expect(copy === NOT_COPIED).toBe(!Object.values(original).every(isExact));
      if (copy === NOT_COPIED) continue;
      expect(copy).not.toBe(original);
      expect(Object.entries(copy as object)).toStrictEqual(Object.entries(original));
    }
  });
  await fc.assert(property, { seed: 1, numRuns: 200 });
});
