import { describe, expect, it } from "vitest";
import { JsonFields } from "../src/json/json-fields.ts";
import { batchOf, rowsOf } from "./json-rows.ts";

describe("JsonFields", () => {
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
