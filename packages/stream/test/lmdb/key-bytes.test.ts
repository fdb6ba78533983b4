import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { type Key, keyGroup } from "../../src/core/state/key-groups.ts";
import { groupOf, keyBytes } from "../../src/lmdb/key-bytes.ts";

const KEY_GROUPS = 128;
/** LMDB's own limit. */
const MAX_BYTES = 1_978;

const keys: fc.Arbitrary<Key> = fc.oneof(
  fc.string({ unit: "binary", maxLength: 3 }),
  fc.constantFrom("\ud800", "\ud801", "\udc00", "�", "", "1", "true"),
  fc.double(),
  fc.constantFrom(0, -0, 1, -1, Number.NaN, Infinity, 2 ** 53),
  fc.bigInt({ min: -5n, max: 5n }),
  fc.boolean(),
  fc
    .tuple(fc.constantFrom("a", "b"), fc.nat(3_000))
    .map(([letter, length]) => letter.repeat(length)),
);

describe("keys as bytes", () => {
  it("are equal if and only if a Map treats the keys as equal", async () => {
    await fc.assert(
      fc.property(keys, keys, (one, other) => {
        const isSame = new Map([[one, true]]).has(other);
        const bytes = keyBytes(one, KEY_GROUPS);
        expect(bytes.equals(keyBytes(other, KEY_GROUPS))).toBe(isSame);
        expect(keyBytes(one, KEY_GROUPS)).toEqual(bytes);
      }),
      { numRuns: 2_000 },
    );
  });

  it("fit LMDB's limit and start with their key group", async () => {
    await fc.assert(
      fc.property(keys, (key) => {
        const bytes = keyBytes(key, KEY_GROUPS);
        expect(bytes.length).toBeLessThanOrEqual(MAX_BYTES);
        expect(groupOf(bytes)).toBe(keyGroup(key, KEY_GROUPS));
      }),
    );
  });
});
