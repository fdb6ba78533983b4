import { isDeepStrictEqual } from "node:util";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { fingerprintOf } from "../src/replicate/keys/fingerprint.ts";
import { bytesOfKey, StoredKeys } from "../src/replicate/keys/stored-keys.ts";

const scalar = fc.constantFrom(1, "1", 1n, "1n", "1,1", '"', null, "null", undefined, true);
const { value } = fc.letrec((tie) => {
  const entries = fc.array(fc.tuple(fc.constantFrom("a", "b", "1"), tie("value")), {
    maxLength: 2,
  });
  return {
    value: fc.oneof(
      { maxDepth: 2 },
      scalar,
      fc.array(tie("value"), { maxLength: 2 }),
      entries.map((all) => Object.fromEntries(all)),
      entries.map((all) => new Map(all)),
      fc.array(scalar, { maxLength: 2 }).map((all) => new Set(all)),
      fc.nat(1).map((n) => new Date(n)),
      fc.nat(1).map((n) => Uint8Array.of(n)),
    ),
  };
});

test("two values have the same fingerprint exactly if they are deeply equal", async () => {
  const check = (values) => {
    const prints = values.map((one) => fingerprintOf([one]));
    const firstEqual = values.map((a) => values.findIndex((b) => isDeepStrictEqual(a, b)));
    expect(prints.map((print) => prints.indexOf(print))).toEqual(firstEqual);
  };
  await fc.assert(fc.property(fc.array(value, { minLength: 60, maxLength: 60 }), check), {
    numRuns: 20,
  });
});

test("a fingerprint ignores order and sharing, and is the same in every release", () => {
  const shared = { city: "Oslo", zip: Buffer.of(1) };
  const copy = () => ({ zip: Uint8Array.of(1), city: "Oslo" });
  const rest = [new Set([1n, "a"]), new Map([[null, new Date(5)]])];
  expect(fingerprintOf([shared, shared, rest])).toBe(fingerprintOf([copy(), copy(), rest]));
  expect(fingerprintOf([shared, shared, rest])).toMatchInlineSnapshot(`"CMjH3BrIfeRp/sm9bzrugd"`);
});

test("circular, deep and much shared values have a fingerprint", () => {
  let nested = [];
  nested.push(nested);
  for (let depth = 0; depth < 20_000; depth++) nested = [nested, nested];
  expect(fingerprintOf(nested)).not.toBe(fingerprintOf(nested[0]));
});

test("a replica holds exactly the keys that have not expired, whatever their retention", async () => {
  const step = fc.record({ waitMs: fc.nat(3), key: fc.nat(5).map(String), keepMs: fc.nat(9) });
  await fc.assert(
    fc.property(fc.array(step), (steps) => {
      const keys = new StoredKeys();
      let model = [];
      let timeMs = 0;
      for (const { waitMs, key, keepMs } of steps) {
        timeMs += waitMs;
        const added = { key, fingerprint: "", result: key, expiresAtMs: timeMs + 1 + keepMs };
        keys.apply(timeMs, [added]);
        model = [...model.filter((one) => one.expiresAtMs > timeMs && one.key !== key), added];
        expect(keys.all()).toEqual(model);
        expect(keys.bytes).toBe(model.reduce((sum, one) => sum + bytesOfKey(one), 0));
      }
    }),
  );
});
