import { expect, it, vi } from "vitest";
import { JsonRecord } from "../src/json/json-record.ts";

it.each([
  "7",
  "0.30000000000000004",
  "1.00000000000000000001",
  "-12345678.123456789012",
  "1.2345678901234567890e-5",
  "0.10000000000000000",
])("a field keeps the digits of %s next to other long numbers", (number) => {
  const record = new JsonRecord(
    `{"id":1234567890123456789,"x":0.1234567890123456789,"n":${number}}`,
  );
  expect(record.text("n")).toBe(number);
});

it("reading every field of a wide record searches its text a constant number of times", () => {
  const searches = (width) => {
    const values = Array.from({ length: width }, (_, at) => [`c${at}`, at % 2 ? at : [at]]);
    const text = JSON.stringify(Object.fromEntries(values));
    const record = new JsonRecord(text);
    using exec = vi.spyOn(RegExp.prototype, "exec");
    for (const [name] of values) record.text(name);
    return exec.mock.calls.filter(([searched]) => searched === text).length;
  };
  expect(searches(200)).toBe(searches(2));
});
