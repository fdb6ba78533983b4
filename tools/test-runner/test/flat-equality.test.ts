import { expect, it } from "vitest";

it.each([
  ["a byte", Uint8Array.of(1, 2), Uint8Array.of(1, 3)],
  ["the length", Uint8Array.of(1), Uint8Array.of(1, 0)],
  ["the class", Uint8Array.of(1), Buffer.of(1)],
  ["a property", Object.assign(Uint8Array.of(1), { extra: 1 }), Uint8Array.of(1)],
  ["the sign of zero", [0], [-0]],
  ["an item's type", [1], ["1"]],
  ["private state", [new Headers({ a: "1" })], [new Headers({ a: "2" })]],
])("lists that differ in %s are not equal", (_, a, b) => {
  expect(a).not.toEqual(b);
});

it("a list of primitives still matches asymmetric matchers", () => {
  expect([1, "a"]).toEqual([expect.any(Number), "a"]);
});
