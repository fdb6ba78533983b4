import * as fc from "fast-check";
import { ByteWriter, ParquetWriter } from "hyparquet-writer";
import { describe, expect, it } from "vitest";
import { type ParquetColumnType, parquetFiles, parquetOutput } from "../../src/parquet/index.ts";
import { MemoryDisk } from "../../src/testing/index.ts";
import { rowsOf } from "./parquet-files.ts";

type Element = Omit<ParquetWriter["schema"][number], "name">;

const signed = (bits: bigint) => fc.bigInt({ min: -(2n ** bits), max: 2n ** bits - 1n });
const digits = (count: bigint) => fc.bigInt({ min: 1n - 10n ** count, max: 10n ** count - 1n });
const int64 = fc.oneof(
  signed(63n),
  signed(50n),
  digits(3n).map((n) => n * 10n ** 15n),
);
const decimal = (precision: number, scale: number): Element => ({
  type: "BYTE_ARRAY",
  converted_type: "DECIMAL",
  precision,
  scale,
});
const timestamp = (unit: "MILLIS" | "MICROS" | "NANOS"): Element => ({
  type: "INT64",
  logical_type: { type: "TIMESTAMP", unit, isAdjustedToUTC: false },
});
const list = (item: Element): Element[] => [
  { converted_type: "LIST", num_children: 1 },
  { repetition_type: "REPEATED", num_children: 1 },
  item,
];

/** The stored type, its stored values, and the output type that copies it. */
const TYPES: [string, Element | Element[], fc.Arbitrary<unknown>, ParquetColumnType][] = [
  ["string", { type: "BYTE_ARRAY", converted_type: "UTF8" }, fc.string({ unit: "binary" }), "text"],
  [
    "UUID",
    { type: "FIXED_LEN_BYTE_ARRAY", type_length: 16, logical_type: { type: "UUID" } },
    fc.uuid(),
    "text",
  ],
  ["boolean", { type: "BOOLEAN" }, fc.boolean(), "boolean"],
  ["int32", { type: "INT32" }, fc.integer(), "integer"],
  ["int64", { type: "INT64" }, int64, "integer"],
  [
    "uint64",
    { type: "INT64", converted_type: "UINT_64" },
    fc.bigInt(0n, 2n ** 64n - 1n),
    "decimal(20,0)",
  ],
  ["float", { type: "FLOAT" }, fc.float(), "number"],
  ["double", { type: "DOUBLE" }, fc.oneof(fc.double(), fc.constantFrom(NaN, -Infinity)), "number"],
  ["decimal(15,10)", decimal(15, 10), digits(15n), "decimal(15,10)"],
  ["decimal(18,2)", decimal(18, 2), digits(18n), "decimal(18,2)"],
  ["decimal(38,0)", decimal(38, 0), digits(38n), "decimal(38,0)"],
  ["decimal(76,38)", decimal(76, 38), digits(76n), "decimal(76,38)"],
  ["milliseconds", timestamp("MILLIS"), int64, "timestamp"],
  ["microseconds", timestamp("MICROS"), int64, "timestamp(6)"],
  ["nanoseconds", timestamp("NANOS"), int64, "timestamp(9)"],
  [
    "date",
    { type: "INT32", converted_type: "DATE" },
    fc.oneof(fc.integer(), fc.integer({ min: -1e6, max: 1e7 })),
    "date",
  ],
  [
    "time",
    { type: "INT64", converted_type: "TIME_MICROS" },
    fc.bigInt(0n, 86_399_999_999n),
    "integer",
  ],
  ["binary", { type: "BYTE_ARRAY" }, fc.uint8Array(), "bytes"],
  ["JSON", { type: "BYTE_ARRAY", converted_type: "JSON" }, fc.jsonValue(), "json"],
  ["list of int64", list({ type: "INT64" }), fc.array(int64), "json"],
  ["list of double", list({ type: "DOUBLE" }), fc.array(fc.double()), "json"],
  ["struct", [{ num_children: 1 }, timestamp("NANOS")], fc.record({ v: int64 }), "json"],
];

function diskWith(elements: readonly Element[], data: unknown[]): MemoryDisk {
  const fields = elements.map((each) => ({
    name: "v",
    repetition_type: "OPTIONAL" as const,
    ...each,
  }));
  const writer = new ByteWriter();
  const parquet = new ParquetWriter({
    writer,
    schema: [{ name: "root", num_children: 1 }, ...fields],
  });
  void parquet.write({ columnData: [{ name: "v", data }] });
  void parquet.finish();
  const disk = new MemoryDisk();
  disk.makeDirectory("/out");
  const file = disk.create("/in");
  file.append(writer.getBytes());
  file.close();
  return disk;
}

describe("a row that a job reads can be written, and reads back equal", () => {
  it.each(TYPES)("%s", async (_, schema, value, type) => {
    const values = fc.array(fc.option(value), { minLength: 1 });
    const modes = fc.constantFrom("text", "bigint");
    await fc.assert(
      fc.property(values, modes, async (data, largeIntegers) => {
        const disk = diskWith([schema].flat(), data);
        const rows = await rowsOf(parquetFiles("/in", { largeIntegers }, { disk }));
        const output = parquetOutput({ columns: { v: `${type}?` } });
        const writer = output.open({ disk, folder: "/out", part: 0 });
        for (const row of rows) writer.write(row as object);
        writer.close();
        expect(rows).toHaveLength(data.length);
        expect(await rowsOf(parquetFiles("/out", { largeIntegers }, { disk }))).toEqual(rows);
      }),
      { numRuns: 40 },
    );
  });
});
