import { describe, expect, it } from "vitest";
import { JsonFields, numberReader } from "../src/index.ts";
import { JsonRecord } from "../src/json/json-record.ts";
import { parseJson } from "../src/json/parse-json.ts";

const ID = "1234567890123456789";
/** The second line has an escaped name, which the scanner leaves to `JSON.parse`. */
const LINES = [
  `{"id":${ID},"user":{"ids":[${ID}]},"n":1.50}`,
  `{"\\u540d":"},\\"id\\":1", "user": { "ids": [ ${ID} ] }, "id": 0, "\\u0069d" : ${ID} , "n":1.50}`,
];

describe.each(LINES)("a 19-digit ID in %s", (line) => {
  const read = (fields, options) => new JsonFields(fields, options).parse(Buffer.from(line));

  it("keeps its digits as text", () => {
    expect(read({ id: "text", n: "text" })).toEqual({ id: ID, n: "1.50" });
    expect(new JsonRecord(line).text("id")).toBe(ID);
    expect(new JsonRecord(line).text("user")).toBe(`{"ids":[${ID}]}`);
  });

  it("is rejected as a number", () => {
    expect(() => read({ id: "number" })).toThrow("read it as text");
    expect(() => new JsonRecord(line).number("id", numberReader())).toThrow("read it as text");
  });

  it("does not affect the other fields", () => {
    expect(read({ n: "number" })).toEqual({ n: 1.5 });
    expect(new JsonRecord(line).number("n", numberReader())).toBe(1.5);
  });

  it("is rejected in a whole value, with the name of the option", () => {
    expect(() => parseJson(line)).toThrow("set largeIntegers");
    expect(() => read({ user: "json" })).toThrow("set largeIntegers");
  });

  it.each([
    ["text", ID],
    ["bigint", BigInt(ID)],
    ["round", Number(ID)],
  ])("follows largeIntegers: %s", (largeIntegers, id) => {
    expect(parseJson(line, largeIntegers)).toMatchObject({ id, user: { ids: [id] }, n: 1.5 });
    expect(read({ user: "json" }, { largeIntegers })).toEqual({ user: { ids: [id] } });
  });
});

it.each([`"id: ${ID}"`, `0.${ID}`, `${ID}.5`, "9007199254740991", "100000000000000000000"])(
  "parseJson reads %s as JSON.parse does",
  (text) => expect(parseJson(`[${text}]`)).toEqual([JSON.parse(text)]),
);

it("parseJson rejects the first integer that would be rounded", () => {
  expect(() => parseJson("-9007199254740993")).toThrow("would be rounded");
});

it("parseJson reports a large integer that is nested too deeply as an invalid record", () => {
  const text = "[".repeat(100_000) + ID + "]".repeat(100_000);
  expect(() => parseJson(text, "bigint")).toThrow(
    expect.objectContaining({ code: "invalid-record" }),
  );
});
