import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { rowsOf } from "./json-rows.ts";

const ALL = { a: "json?", b: "json?", "": "json?", "long name of a field": "json?" };

/** The expected result, using only `JSON.parse`. */
function naive(text) {
  try {
    const value = JSON.parse(text);
    if (typeof value !== "object" || value === null || Array.isArray(value))
      return "invalid-record";
    return Object.fromEntries(Object.keys(ALL).map((name) => [name, value[name]]));
  } catch {
    return "invalid-record";
  }
}

const name = fc.constantFrom("a", "b", "c", "", "long name of a field", "a ", "\u00e4");
const value = fc.oneof(
  fc.jsonValue({ maxDepth: 2 }),
  fc.constantFrom(
    "",
    "x",
    "same",
    'quo"te',
    "back\\slash",
    "new\nline",
    "\u00e4\u{1f600}",
    -0,
    1e21,
    0.1,
  ),
  fc.double({ noNaN: true, noDefaultInfinity: true }),
  fc.integer(),
);
const object = fc.array(fc.tuple(name, value), { maxLength: 6 }).chain((members) =>
  fc.constantFrom("", " ", "\t ").map((space) => {
    const parts = members.map(
      ([key, one]) => `${JSON.stringify(key)}${space}:${space}${JSON.stringify(one)}`,
    );
    return `${space}{${space}${parts.join(`${space},${space}`)}}${space}`;
  }),
);

describe("JsonFields", () => {
  it("reads the same values as JSON.parse from any sequence of objects", async () => {
    await fc.assert(
      fc.property(fc.array(object, { minLength: 1, maxLength: 6 }), (texts) => {
        expect(rowsOf(ALL, texts, { largeIntegers: "round" })).toEqual(texts.map(naive));
      }),
      { numRuns: 1_000 },
    );
  });

  it("agrees with JSON.parse on truncated and corrupted objects", async () => {
    const broken = fc.tuple(
      object,
      fc.nat(),
      fc.constantFrom("", '"', "\\", "{", "}", ",", "0", "\u0001"),
    );
    await fc.assert(
      fc.property(fc.array(broken, { minLength: 1, maxLength: 4 }), (changes) => {
        const texts = changes.map(([text, at, character]) => {
          const letters = Array.from(text);
          const place = at % letters.length;
          letters.splice(place, character === "" ? letters.length : 1, character);
          return letters.join("");
        });
        expect(rowsOf(ALL, texts, { largeIntegers: "round" })).toEqual(texts.map(naive));
      }),
      { numRuns: 2_000 },
    );
  });
});
