import { deserialize, serialize } from "node:v8";
import * as fc from "fast-check";
import { expect, it } from "vitest";
import { rowCodec } from "../../src/kafka-tasks/row-codec.ts";

const restored = (value: unknown): unknown => deserialize(rowCodec.encode(value));

it("restores every value as V8's own serializer does", async () => {
  const text = fc.oneof(
    fc.string(),
    fc.string({ unit: "binary" }),
    fc.constantFrom("é", "0", "__proto__", "x".repeat(200), "x".repeat(2_040)),
  );
  const values = [text, fc.integer(), fc.double(), fc.boolean(), fc.constantFrom(null, undefined)];
  const plain = fc.anything({ values, key: text, maxKeys: 4 });
  const rich = fc.anything({
    withBigInt: true,
    withDate: true,
    withMap: true,
    withSparseArray: true,
  });
  await fc.assert(
    fc.property(fc.oneof(plain, plain, rich), (value) => {
      expect(fc.stringify(restored(value))).toBe(fc.stringify(deserialize(serialize(value))));
    }),
    { numRuns: 1_000 },
  );
});

it("keeps shared objects, cycles and the named properties of an array", () => {
  const shared: Record<string, unknown> = {};
  const [one, other] = restored([shared, shared]) as object[];
  expect(one).toBe(other);
  shared["self"] = shared;
  const cyclic = restored(shared) as typeof shared;
  expect(cyclic["self"]).toBe(cyclic);
  expect(restored(/b/.exec("ab"))).toHaveProperty("index", 1);
});

it("encodes nested values of every size around its limit", () => {
  for (let length = 1_900; length < 2_200; length++) {
    let value: unknown = ["x".repeat(length), 0.5];
    for (let depth = 0; depth < 23; depth++) value = [value];
    expect(restored(value)).toEqual(value);
  }
});
