import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { JsonFields } from "../src/json/json-fields.ts";

const ALL = { a: "json?", b: "json?", "": "json?", "long name of a field": "json?" };

function batchOf(texts) {
  const pieces = texts.map((text) => Buffer.from(text));
  const starts = [];
  const ends = [];
  let at = 0;
  for (const { length } of pieces) {
    starts.push(at);
    ends.push(at + length);
    at += length + 1;
  }
  const bytes = Buffer.concat(pieces.flatMap((piece) => [piece, Buffer.from("\n")]));
  return {
    bytes,
    starts: Uint32Array.from(starts),
    ends: Uint32Array.from(ends),
    count: texts.length,
  };
}

/** Returns the row or the error code of each JSON text. */
function rowsOf(fields, texts, options) {
  const reader = new JsonFields(fields, options);
  reader.use(batchOf(texts));
  return texts.map((_, index) => {
    try {
      return reader.row(index);
    } catch (error) {
      return error.code;
    }
  });
}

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
  it("reads the same values as JSON.parse from any sequence of objects", () => {
    fc.assert(
      fc.property(fc.array(object, { minLength: 1, maxLength: 6 }), (texts) => {
        expect(rowsOf(ALL, texts, { largeIntegers: "round" })).toEqual(texts.map(naive));
      }),
      { numRuns: 1_000 },
    );
  });

  it("agrees with JSON.parse on truncated and corrupted objects", () => {
    const broken = fc.tuple(
      object,
      fc.nat(),
      fc.constantFrom("", '"', "\\", "{", "}", ",", "0", "\u0001"),
    );
    fc.assert(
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

  it("reads numbers that are written as text", () => {
    const texts = ['{"total":"30"}', '{"total":" 1.234,5 "}', '{"total":7}', '{"total":"n/a"}'];
    const rows = rowsOf({ total: "number" }, texts, { decimal: ",", thousands: "." });
    expect(rows).toEqual([{ total: 30 }, { total: 1234.5 }, { total: 7 }, "invalid-record"]);
  });

  it.each([
    ['{"total":null}', "field total is null"],
    ["{}", "field total is missing"],
    ['{"total":true}', "field total is true, not a number"],
    ['{"total":"n/a"}', 'field total cannot be read: "n/a" is not a number'],
    ["[1,2]", "to read each element as a record, use jsonArray"],
    ["[", "one document that spans several lines"],
  ])("rejects %s: %s", (text, message) => {
    const reader = new JsonFields({ total: "number" });
    reader.use(batchOf([text]));
    expect(() => reader.row(0)).toThrow(message);
  });

  it("an invalid record does not leave a stale string for the next one", () => {
    const texts = ['{"n":1,"city":"Rome"}', '{"n":null,"city":"Oslo"}', '{"n":3,"city":"Oslo"}'];
    expect(rowsOf({ n: "number", city: "text" }, texts)).toEqual([
      { n: 1, city: "Rome" },
      "invalid-record",
      { n: 3, city: "Oslo" },
    ]);
  });

  it("reads single messages", () => {
    const reader = new JsonFields({ id: "number", city: "text?" });
    const texts = ['{"id":1,"city":"Rome"}', '{"id":2}', '{"city":"Z\u00fcrich","id":"3"}'];
    expect(texts.map((text) => reader.parse(Buffer.from(text)))).toEqual([
      { id: 1, city: "Rome" },
      { id: 2, city: undefined },
      { id: 3, city: "Z\u00fcrich" },
    ]);
    expect(() => reader.parse(Buffer.from("null"))).toThrow(
      "the record is null, not a JSON object",
    );
  });

  it("rejects a record that is not UTF-8 and reads its neighbors", () => {
    const batch = batchOf(['{"a":"x"}', '{"a":"?"}', '{"a":"\u00e4"}']);
    batch.bytes[batch.bytes.indexOf("?")] = 0xe4;
    const reader = new JsonFields({ a: "text" });
    reader.use(batch);
    expect([reader.row(0), reader.row(2)]).toEqual([{ a: "x" }, { a: "\u00e4" }]);
    expect(() => reader.row(1)).toThrow("not UTF-8");
  });
});
