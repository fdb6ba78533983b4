import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { numbersOf, storedColumn } from "../src/parquet/decoded-column.ts";
import { pageValues } from "../src/parquet/page-values.ts";
import {
  converted,
  days,
  expectedTimestamp,
  integers,
  NS_PER_DAY,
  RUNS,
} from "./parquet-conversions.ts";

describe("a date or timestamp has the text that Date and BigInt give", () => {
  it("as INT96, even if the nanoseconds are outside the day", async () => {
    const julianDays = days.map((day) => (day + 2_440_588) | 0);
    const property = fc.property(julianDays, integers(64, [NS_PER_DAY]), (day, nanoseconds) => {
      const page = Buffer.alloc(24);
      page.writeBigInt64LE(nanoseconds, 12);
      page.writeInt32LE(day, 20);
      const values = pageValues(page, 2, "PLAIN", { name: "v", type: "INT96" }).slice(1, 2);
      const ticks = BigInt(day - 2_440_588) * NS_PER_DAY + nanoseconds;
      expect(converted({ type: "INT96" }, values)).toEqual([expectedTimestamp(ticks, 9)]);
    });
    await fc.assert(property, RUNS);
  });
});

it.each([0, 2])(
  "a 64-bit decimal of scale %i is the number of its digits, or NaN",
  async (scale) => {
    const element = { name: "v", type: "INT64", converted_type: "DECIMAL", precision: 18, scale };
    const column = storedColumn("v", { element, children: [], count: 1, path: ["v"] }, false);
    const property = fc.property(integers(64, [2n ** 31n, -(2n ** 31n)]), (value) => {
      const numbers = new Float64Array(1);
      numbersOf(column, BigInt64Array.of(1n, 2n, value).subarray(1), 1, numbers);
      const isExact = Number.isSafeInteger(Number(value));
      expect(numbers[0]).toBe(isExact ? Number(`${value}e-${scale}`) : NaN);
    });
    await fc.assert(property, RUNS);
  },
);

it("formats a UUID as its hexadecimal digits in five groups", async () => {
  const property = fc.property(fc.uint8Array({ minLength: 16, maxLength: 16 }), (bytes) => {
    const hex = Buffer.from(bytes).toString("hex");
    expect(converted({ logical_type: { type: "UUID" } }, [bytes])).toEqual([
      hex.replace(/(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-"),
    ]);
  });
  await fc.assert(property, RUNS);
});
