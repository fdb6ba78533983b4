import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { JsonRecord } from "../src/json/json-record.ts";
import { parseJson } from "../src/json/parse-json.ts";
import { storedColumn } from "../src/parquet/decoded-column.ts";
import { LineOffsets } from "../src/parquet/line-offsets.ts";
import { DecodedRows, layoutOf, ParquetRows } from "../src/parquet/parquet-rows.ts";
import {
  converted,
  days,
  EDGE_DAYS,
  expectedTimestamp,
  integers,
  NS_PER_DAY,
  RUNS,
  type Type,
} from "./parquet-conversions.ts";

const MS_PER_DAY = 86_400_000;

function expectedDate(day: number): string {
  return expectedTimestamp(BigInt(day) * BigInt(MS_PER_DAY), 3).replace("T00:00:00.000Z", "");
}

describe("a date or timestamp has the text that Date and BigInt give", () => {
  const timestamp = (unit: "MILLIS" | "MICROS" | "NANOS"): Type => ({
    logical_type: { type: "TIMESTAMP", isAdjustedToUTC: true, unit },
  });

  it.each<[string, number, Type]>([
    ["milliseconds", 3, timestamp("MILLIS")],
    ["microseconds", 6, timestamp("MICROS")],
    ["nanoseconds", 9, timestamp("NANOS")],
    ["TIMESTAMP_MILLIS", 3, { converted_type: "TIMESTAMP_MILLIS" }],
    ["TIMESTAMP_MICROS", 6, { converted_type: "TIMESTAMP_MICROS" }],
  ])("in %s", async (_, digits, type) => {
    const edges = EDGE_DAYS.map((day) => (BigInt(day) * NS_PER_DAY) / 10n ** BigInt(9 - digits));
    const property = fc.property(integers(64, edges), (ticks) => {
      const texts = converted({ type: "INT64", ...type }, BigInt64Array.of(ticks));
      expect(texts).toEqual([expectedTimestamp(ticks, digits)]);
    });
    await fc.assert(property, RUNS);
  });

  it("in days, including each day of the calendar's cycle of 400 years", async () => {
    const cycle = Int32Array.from({ length: 146_097 }, (_, index) => index - 25_567);
    const all = Int32Array.from([...cycle, ...(await fc.sample(days, RUNS))]);
    const texts = converted({ type: "INT32", converted_type: "DATE" }, all);
    expect([...all].find((day, at) => texts[at] !== expectedDate(day))).toBeUndefined();
  });
});

describe("a row's text and object are those of its JSON line", () => {
  function expectSameAsLine(type: Type, value: unknown, json: string): void {
    const node = { element: { name: "v", ...type }, children: [], count: 1, path: ["v"] };
    const decoded = new DecodedRows(layoutOf([storedColumn("v", node, false)]), [[value]], 1);
    const offsets = new LineOffsets([decoded].values(), 0, 0);
    const rows = new ParquetRows(decoded, { offsets, line: 0 }, 0);
    const line = `{"v":${json}}\n`;
    expect(decoded.line(0)).toBe(line);
    expect(rows.text("v", 0)).toBe(new JsonRecord(line).text("v"));
    for (const mode of [undefined, "reject", "text", "bigint", "round"] as const) {
      const object = rows.object(0, mode);
      if (object) expect(object).toEqual(parseJson(line, mode));
      else expect(() => parseJson(line, mode)).toThrow("too large");
    }
  }

  it("for signed and unsigned 64-bit integers", async () => {
    const property = fc.property(integers(65, [10n ** 18n]), (value) => {
      expectSameAsLine({ type: "INT64" }, value, String(value));
    });
    await fc.assert(property, { ...RUNS, numRuns: 2_000 });
  });

  const bigEndian = (length: number) => (value: bigint) => {
    const hex = BigInt.asUintN(8 * length, value).toString(16);
    return Buffer.from(hex.padStart(2 * length, "0"), "hex");
  };

  it.each<[number, NonNullable<Type["type"]>, (value: bigint) => unknown]>([
    [4, "INT32", Number],
    [8, "INT64", BigInt],
    ...[1, 7, 9, 14, 16, 32].map((length): [number, "BYTE_ARRAY", (value: bigint) => unknown] => [
      length,
      "BYTE_ARRAY",
      bigEndian(length),
    ]),
  ])("for decimals of %i bytes in %s", async (length, type, store) => {
    const property = fc.property(
      integers(8 * length),
      fc.nat(25),
      fc.nat(38),
      (value, scale, precision) => {
        const magnitude = value < 0n ? -value : value;
        const unit = 10n ** BigInt(scale);
        const fraction = scale === 0 ? "" : `.${String(magnitude % unit).padStart(scale, "0")}`;
        const text = `${value < 0n ? "-" : ""}${magnitude / unit}${fraction}`;
        const json = scale > 0 && precision > 15 ? `"${text}"` : text;
        expectSameAsLine({ type, converted_type: "DECIMAL", scale, precision }, store(value), json);
      },
    );
    await fc.assert(property, { ...RUNS, numRuns: 1_000 });
  });
});
