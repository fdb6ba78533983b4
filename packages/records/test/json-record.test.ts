import { expect, it } from "vitest";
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
