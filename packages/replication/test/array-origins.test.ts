import * as fc from "fast-check";
import { expect, test } from "vitest";
import { ArrayOrigins } from "../src/replicate/state/array-origins.ts";

const overwrite = fc.tuple(fc.nat(20), fc.constant(1), fc.constant(1));
const splice = fc.tuple(fc.nat(20), fc.nat(3), fc.nat(3));

test("each element has its original index until it is written, through any splices", async () => {
  const property = fc.property(
    fc.nat(20),
    fc.array(fc.oneof(overwrite, splice)),
    (length, changes) => {
      const origins = new ArrayOrigins(length);
      const model = Array.from({ length }, (_, at) => at);
      for (const [position, count, inserted] of changes) {
        const start = position % (model.length + 1);
        const removed = model.splice(start, count, ...Array.from({ length: inserted }));
        origins.replace(start, removed.length, inserted);
        expect(model.map((_, at) => origins.of(at))).toEqual(model);
        const patched = Array.from({ length }, (_, at) => at);
        for (const { start: at, end, replaced } of origins.written(model.length))
          patched.splice(at, replaced, ...Array.from({ length: end - at }));
        expect(patched).toEqual(model);
      }
    },
  );
  await fc.assert(property, { numRuns: 500 });
});
