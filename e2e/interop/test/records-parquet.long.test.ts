import { readFileSync } from "node:fs";
import { gzipSync } from "node:zlib";
import { describe, expect, it } from "vitest";
import { ParquetFile } from "@quorate/records/parquet/internal";
import { readParquet } from "@quorate/records/parquet";
import { setUpDuckDb } from "./duckdb.ts";

const { duckdb, newPath } = await setUpDuckDb();

/** Has DuckDB write the result of a query, and returns the file's path. */
async function written(query: string, settings = ""): Promise<string> {
  const path = `${newPath()}.parquet`;
  await duckdb.run(`COPY (${query}) TO '${path}' (FORMAT parquet ${settings})`);
  return path;
}

async function all<T>(rows: AsyncIterable<T>): Promise<T[]> {
  const result: T[] = [];
  for await (const row of rows) result.push(row);
  return result;
}

const MIXED = `
  SELECT i::INTEGER AS id, '城市 "' || i % 7 || chr(10) AS city, i / 8 AS ratio, i % 2 = 0 AS even,
    CASE WHEN i % 5 > 0 THEN (i / 100)::DECIMAL(9, 2) END AS price,
    DATE '1969-12-01' + (i % 90)::INTEGER AS day,
    CASE WHEN i % 3 > 0 THEN list_transform(range(i % 4), lambda x: nullif(x, 1)) END AS tags,
    CASE WHEN i % 4 > 0 THEN { 'a': i, 'b': [{ 'c': (-i / 10)::DECIMAL(15, 1) }] } END AS nested,
    MAP { 'k' || i % 3: (i / 4)::DECIMAL(12, 2) } AS prices
  FROM range(1, 5001) AS t(i)`;

describe("readParquet", () => {
  it.each([
    ", COMPRESSION snappy",
    ", ROW_GROUP_SIZE 2048",
    ", COMPRESSION zstd, PARQUET_VERSION v2",
    ", COMPRESSION gzip",
    ", COMPRESSION lz4",
    ", COMPRESSION brotli",
    ", COMPRESSION uncompressed, DICTIONARY_SIZE_LIMIT 0",
  ])("reads the same rows as DuckDB%s", async (settings) => {
    const path = await written(MIXED, settings);
    const result = await duckdb.runAndReadAll(`SELECT to_json(t)::VARCHAR FROM '${path}' AS t`);
    const expected = result.getRows().map(([json]) => JSON.parse(json as string) as unknown);
    expect(expected).toHaveLength(5_000);
    expect(JSON.stringify(await all(readParquet(path)))).toBe(JSON.stringify(expected));
  });

  it.each([
    ["1234567890123456789::BIGINT", "1234567890123456789"],
    ["18446744073709551615::UBIGINT", "18446744073709551615"],
    ["4294967295::UINTEGER", "4294967295"],
    ["12.34::DECIMAL(4, 2)", "12.34"],
    ["-0.05::DECIMAL(18, 3)", "-0.050"],
    ["-1234567890123456789012.345::DECIMAL(38, 3)", "-1234567890123456789012.345"],
    ["TIMESTAMP '2024-02-29 12:00:00'", "2024-02-29T12:00:00.000Z"],
    ["TIMESTAMP '1969-12-31 23:59:59.999001'", "1969-12-31T23:59:59.999001Z"],
    ["TIMESTAMP_NS '2024-01-01 00:00:00.000000007'", "2024-01-01T00:00:00.000000007Z"],
    ["TIMESTAMPTZ '2024-01-01 08:00:00+08'", "2024-01-01T00:00:00.000Z"],
    ["'infinity'::DATE", "infinity"],
    ["'NaN'::DOUBLE", "NaN"],
    ["'0123abcd-0000-4000-8000-00000000ffff'::UUID", "0123abcd-0000-4000-8000-00000000ffff"],
    [String.raw`'\xFF\x00'::BLOB`, "/wA="],
    ["chr(65279) || 'a'", "\uFEFFa"],
    ["'b'::ENUM('a', 'b')", "b"],
  ])("keeps every digit and character of %s", async (value, text) => {
    const path = await written(`SELECT ${value} AS v`);
    expect(await all(readParquet(path, { fields: { v: "text" } }))).toEqual([{ v: text }]);
  });

  it("parses JSON columns and large floats, and reads binary as text on request", async () => {
    const path = await written(
      `SELECT ('{"a":' || chr(10) || '[1]}')::JSON AS j, 2::DOUBLE ** 60 AS f, 'x'::BLOB AS b`,
    );
    const rows = await all(readParquet(readFileSync(path), { binaryAsString: true }));
    expect(rows).toEqual([{ j: { a: [1] }, f: 2 ** 60, b: "x" }]);
  });

  it("never rounds a 64-bit integer unless asked to", async () => {
    const path = await written("SELECT unnest([1, 9007199254740993]) AS id");
    await expect(all(readParquet(path))).rejects.toThrow(/largeIntegers.*line 2/s);
    const rows = await all(readParquet(path, { largeIntegers: "bigint" }));
    expect(rows).toEqual([{ id: 1 }, { id: 9_007_199_254_740_993n }]);
  });

  it("returns a decimal as a string if its type has more digits than a number", async () => {
    const path = await written(
      "SELECT 99999999999999.99::DECIMAL(18, 2) AS a, 0.5::DECIMAL(18, 2) AS b",
    );
    expect(await all(readParquet(path))).toEqual([{ a: "99999999999999.99", b: "0.50" }]);
    expect(await all(readParquet(path, { fields: { b: "number" } }))).toEqual([{ b: 0.5 }]);
  });

  it("reports an invalid row with its number and continues", async () => {
    const path = await written("SELECT unnest([1, NULL, 3]) AS Total");
    const lines: unknown[] = [];
    const rows = readParquet(path, {
      fields: { total: "number" },
      onInvalid: (error) => lines.push(error.place?.line),
    });
    expect(await all(rows)).toEqual([{ total: 1 }, { total: 3 }]);
    expect(lines).toEqual([2]);
  });

  it("reads a file without rows", async () => {
    expect(await all(readParquet(await written("SELECT 1 AS a WHERE false")))).toEqual([]);
  });

  it("fetches only the selected columns", async () => {
    const query = "SELECT i AS id, sha256(i::VARCHAR) AS hash FROM range(50000) AS t(i)";
    const bytes = readFileSync(await written(query));
    let fetched = 0;
    const read = (into: Uint8Array, position: number): number => {
      fetched += into.length;
      return bytes.copy(into, 0, position);
    };
    const file = await ParquetFile.open({ size: bytes.length, read }, { columns: ["id"] });
    expect((await all(file.lines(file.rowGroups[0]!))).join("")).toMatch(/\{"id":49999\}\n$/);
    expect(fetched).toBeLessThan(bytes.length / 8);
  });

  it("names the cause when it cannot read a file", async () => {
    const path = await written("SELECT 1 AS a, INTERVAL 1 DAY AS span");
    const bytes = readFileSync(path);
    const cases = [
      [path, {}, /"span" has the Parquet type INTERVAL/],
      [path, { columns: ["b"] }, /"b".*span/],
      [path, { columns: ["a"], maxRowGroupBytes: 1 }, /more than maxRowGroupBytes/],
      [bytes.subarray(0, -1), {}, /truncated/],
      [gzipSync(bytes), {}, /gzipped/],
      [Buffer.from("a,b\n1,2\n"), {}, /not Parquet/],
      [Buffer.from("PAR1PAR1"), {}, /cannot read the footer/],
      [Buffer.alloc(0), {}, /empty/],
    ] as const;
    for (const [file, options, message] of cases) {
      const error = { code: "invalid-input", message: expect.stringMatching(message) };
      await expect(all(readParquet(file, options))).rejects.toMatchObject(error);
    }
    expect(await all(readParquet(path, { columns: ["a"] }))).toEqual([{ a: 1 }]);
  });
});
