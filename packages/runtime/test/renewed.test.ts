import { describe, expect, it } from "vitest";
import { renewed } from "../src/renewed.ts";

describe("renewed", () => {
  it.each([
    new Set([3, 1, 2]),
    new Map([
      [2, "b"],
      [1, "a"],
    ]),
  ])("now and then returns a copy in the same order: %o", (original) => {
    const results = Array.from({ length: 2_048 }, (_, at) => renewed(original, at + 1));
    const copies = results.filter((result) => result !== original);
    expect(copies).toStrictEqual([original, original]);
    expect([...copies[0]]).toEqual([...original]);
  });

  it("never copies a large collection", () => {
    const large = new Set(Array.from({ length: 5_000 }).keys());
    expect(renewed(large, 1_024)).toBe(large);
  });
});
