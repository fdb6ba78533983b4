import { parseSync } from "oxc-parser";
import { expect, it } from "vitest";
import { shuffledMutants } from "../src/blind/blind-sample.ts";
import { mutationsOf } from "../src/blind/mutations.ts";

it.each([
  ["if (a) return;", ["if (false) return;"]],
  ["if (a) b = 1;", ["if (true) b = 1;", "if (a) ;"]],
  ["return a && b;", ["return a;", "return b;"]],
  ["/* § → */ return a < b;", ["/* § → */ return a <= b;"]],
  ["return a !== b;", ["return a > b;", "return a < b;"]],
  ["a(); b();", ["; b();", "a(); ;", "b(); a();"]],
  ['invariant(a < b); return a === "b";', []],
])("mutates each guard, ordered comparison and write of %s", (body, expected) => {
  const source = `() => {${body}}`;
  const results = mutationsOf(source).map(
    ({ start, end, text }) => source.slice(0, start) + text + source.slice(end),
  );
  expect(results).toEqual(expected.map((each) => `() => {${each}}`));
});

it("draws valid programs in an order that depends only on the seed", () => {
  const [one, same, other] = [1, 1, 2].map((seed) => shuffledMutants(seed).slice(0, 50));
  expect(same).toEqual(one);
  expect(other).not.toEqual(one);
  expect(one!.flatMap(({ file, planted }) => parseSync(file, planted).errors)).toEqual([]);
});
