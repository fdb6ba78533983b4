import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { inspect } from "node:util";
import { describe, expect, it } from "vitest";
import {
  defineMapJob,
  type Input,
  type InputRecord,
  type MapReduceError,
  runJob,
  type RunOptions,
  textFiles,
} from "@quorate/mapreduce";
import { parquetFiles } from "@quorate/mapreduce/parquet";
import { setUpDuckDb } from "./duckdb.ts";

const { duckdb, newPath } = await setUpDuckDb();

async function fileOf(query: string, options = ""): Promise<string> {
  const path = newPath();
  await duckdb.run(`COPY (${query}) TO '${path}' (FORMAT parquet${options})`);
  return path;
}

function attempt(read: () => unknown): unknown {
  try {
    return read();
  } catch (error) {
    const { code, message, place } = error as MapReduceError;
    return { code, message, place };
  }
}

/** Returns the output files of a job that writes what `read` returns, or the job's error. */
async function outcomeOf(
  input: Input,
  read: (record: InputRecord) => unknown,
  options: Partial<RunOptions>,
): Promise<unknown> {
  const format = { depth: null, breakLength: Infinity, maxStringLength: null };
  const job = defineMapJob<string>({
    name: "read",
    input,
    map: (record, write) => write(inspect(read(record), format)),
    output: textFiles(),
  });
  const output = newPath();
  try {
    await runJob(job, { ...options, output });
  } catch (error) {
    return attempt(() => {
      throw error;
    });
  }
  const names = readdirSync(output).filter((name) => name !== "_SUCCESS");
  return names.map((name) => readFileSync(join(output, name), "utf8").split("\n"));
}

/** An input that wraps another gets JSON lines, which define the results. */
async function expectSameAsLines(
  input: Input,
  read: (record: InputRecord) => unknown,
  options: Partial<RunOptions> = {},
): Promise<unknown> {
  const lines: Input = {
    splits: (splitOptions) => input.splits(splitOptions),
    read: (split, readOptions) => input.read(split, readOptions),
  };
  const expected = await outcomeOf(lines, read, options);
  expect(await outcomeOf(input, read, options)).toEqual(expected);
  return expected;
}

const VALUES: Readonly<Record<string, readonly string[]>> = {
  BOOLEAN: ["true", "false"],
  TINYINT: ["-128", "0"],
  UINTEGER: ["4294967295"],
  BIGINT: [
    "0",
    "-9007199254740991",
    "9007199254740992",
    "9007199254740993",
    "-9223372036854775807",
  ],
  UBIGINT: ["1", "18446744073709551615", "10000000000000000000"],
  FLOAT: ["0.1", "3e38"],
  DOUBLE: ["'-0.0'", "0.30000000000000004", "1e-7", "1e21", "9007199254740994", "'nan'", "'-inf'"],
  "DECIMAL(4, 2)": ["12.34", "-0.10", "0"],
  "DECIMAL(15, 2)": ["9999999999999.99", "1.10"],
  "DECIMAL(15, 15)": ["0.000000000000001", "0.123456789012340"],
  "DECIMAL(18, 0)": ["5", "999999999999999999"],
  "DECIMAL(18, 4)": ["1.5", "-99999999999999.9999"],
  "DECIMAL(38, 0)": ["-256", "-1", "'12345678901234567890123'"],
  "DECIMAL(38, 10)": ["-12.34", "900719.9254740993", "'1234567890123456789.0123456789'"],
  "DECIMAL(38, 30)": ["'0.000000000000000000000000000003'"],
  VARCHAR: ["''", "'12.5'", "'é😀\"\\' || chr(10) || chr(0)", "'1234567890123456789'"],
  BLOB: ["'\\xFF\\x00'", "'1234'"],
  UUID: ["'00112233-4455-6677-8899-aabbccddeeff'"],
  "ENUM('a', '1')": ["'a'", "'1'"],
  JSON: ["'null'", `'{"a": 1234567890123456789}'`, "' 1.50 '", "'1e999'", `'"7"'`],
  DATE: ["'1969-12-31'", "'12026-01-01'", "'infinity'", "'-infinity'"],
  TIME: ["'01:02:03'"],
  TIMESTAMP: ["'1969-12-31 23:59:59.999999'", "'infinity'"],
  TIMESTAMP_NS: ["'2026-05-01 00:00:00.123456789'"],
  "BIGINT[]": ["[]", "[1, NULL]", "[9007199254740993]"],
  "STRUCT(a DECIMAL(5, 2), b VARCHAR[])": ["{a: 1.10, b: ['x']}", "{a: NULL, b: NULL}"],
  "MAP(VARCHAR, DOUBLE)": ["MAP {'b': 1, '2': 0.5}"],
};

describe("a job that reads Parquet columns gets what it would get from JSON lines", () => {
  it.each(Object.entries(VALUES))("for %s", async (type, values) => {
    const rows = [...values, "NULL"].map((value) => `((${value})::${type})`).join(", ");
    const file = await fileOf(`SELECT v, 1 AS "__proto__" FROM (VALUES ${rows}) AS t(v)`);
    for (const largeIntegers of ["reject", "text", "bigint", "round"] as const) {
      const result = await expectSameAsLines(parquetFiles(file, { largeIntegers }), (row) => [
        attempt(() => row.field("v")),
        attempt(() => row.number("v")),
        attempt(() => row.json()),
        attempt(() => row.field("V")),
      ]);
      expect(result).toHaveProperty("0.length", values.length + 2);
    }
  });

  it("for partition columns", async () => {
    const query = `SELECT i, i AS small, 9007199254740993 * i AS large, nullif('x' || i, 'x1') AS text FROM range(3) AS t(i)`;
    const table = await fileOf(query, ", PARTITION_BY (small, large, text)");
    await expectSameAsLines(parquetFiles(table), (row) => [
      attempt(() => row.json()),
      ["small", "large", "text"].map((name) => [
        attempt(() => row.field(name)),
        attempt(() => row.number(name)),
      ]),
    ]);
  });

  it("for the places and bytes of rows, and for skipped and oversized rows", async () => {
    const file = await fileOf(
      `SELECT i, nullif(i % 9000, 8999) AS n, repeat('é', if(i = 13000, 500, i % 7)) AS text, [i] AS list
       FROM range(30000) AS t(i)`,
      ", ROW_GROUP_SIZE 20480",
    );
    const input = parquetFiles(file);
    const read = (row: InputRecord): unknown => {
      if (row.number("n") !== 8_500) return 0;
      const { bytes, start, end } = { ...row };
      return [row.place, row.text(), Buffer.from(bytes.subarray(start, end)).toString()];
    };
    expect(await expectSameAsLines(input, read)).toMatchObject({ place: { line: 9_000 } });
    await expectSameAsLines(input, read, {
      badRecords: { limit: 9, warn: false },
      maxRecordBytes: 1_000,
    });
    expect(await expectSameAsLines(input, () => 0, { maxRecordBytes: 1_000 })).toMatchObject({
      code: "record-too-large",
    });
  });

  it("for a column that cannot be decoded, even if the job does not read it", async () => {
    const input = parquetFiles(await fileOf("SELECT '\\xFF'::BLOB AS v"), { binaryAsString: true });
    expect(await expectSameAsLines(input, () => 0)).toMatchObject({ code: "invalid-input" });
  });

  it("for places in a row group that is decoded in parts", async () => {
    const query =
      "SELECT nullif(i, 8099) AS n, list_resize([true], 1000, true) AS flags FROM range(8100) AS t(i)";
    const result = await expectSameAsLines(parquetFiles(await fileOf(query)), (row) =>
      row.number("n"),
    );
    expect(result).toMatchObject({ place: { line: 8_100 } });
  });
});
