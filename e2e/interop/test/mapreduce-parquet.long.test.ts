import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import {
  defineJob,
  defineMapJob,
  float64,
  jsonArrays,
  runJob,
  sum,
  textFiles,
  utf8,
} from "@quorate/mapreduce";
import { parquetFiles, parquetOutput, type ParquetOutputOptions } from "@quorate/mapreduce/parquet";
import { setUpDuckDb } from "./duckdb.ts";

const { duckdb, newPath } = await setUpDuckDb();
const query = async (sql: string) => (await duckdb.runAndReadAll(sql)).getRowsJson();

const orders = newPath();
await duckdb.run(`
  COPY (
    SELECT 1234567890123456789 + i % 3 AS customer, (i / 4)::DECIMAL(12, 2) AS total,
      nullif(i, 9000) AS n
    FROM range(1, 10001) AS t(i)
  ) TO '${orders}' (FORMAT parquet, ROW_GROUP_SIZE 2048)`);

describe("parquetFiles", () => {
  it.each([4_096, 30_000, 2 ** 30])(
    "sums like DuckDB with splits of %i bytes",
    async (splitBytes) => {
      const job = defineJob({
        name: "totals",
        input: parquetFiles(orders, { columns: ["customer", "total"] }),
        key: utf8,
        value: float64,
        map: (row, pairs) => pairs.emit(row.field("customer"), row.number("total")),
        combine: sum,
        reduce: (customer, totals, write) =>
          write({ customer, total: [...totals].reduce((a, b) => a + b) }),
        output: parquetOutput({ columns: { customer: "text", total: "number" } }),
      });
      const output = newPath();
      expect(await runJob(job, { output, splitBytes, partitions: 5 })).toMatchObject({
        recordsIn: 10_000,
      });
      expect(await query(`SELECT * FROM '${output}/*.parquet' ORDER BY 1`)).toEqual(
        await query(
          `SELECT customer::VARCHAR, sum(total)::DOUBLE FROM read_parquet('${orders}') GROUP BY 1 ORDER BY 1`,
        ),
      );
    },
  );

  it("keeps every digit of a decimal that is read as text", async () => {
    const input = newPath();
    const digits = "1234567890123.0000000001";
    await duckdb.run(
      `COPY (SELECT ${digits}::DECIMAL(38, 10) AS d) TO '${input}' (FORMAT parquet)`,
    );
    const job = defineMapJob({
      name: "decimals",
      input: parquetFiles(input),
      map: (row, write) => write(row.field("d")),
      output: textFiles(),
    });
    const output = newPath();
    await runJob(job, { output });
    expect(readFileSync(join(output, "part-00000"), "utf8")).toBe(`${digits}\n`);
  });

  it("names the row of a bad record", async () => {
    const job = defineMapJob({
      name: "numbers",
      input: parquetFiles(orders),
      map: (row, write) => write(String(row.number("n"))),
      output: textFiles(),
    });
    const failure = { code: "bad-record", place: { file: orders, line: 9_000 } };
    await expect(runJob(job, { output: newPath(), splitBytes: 30_000 })).rejects.toMatchObject(
      failure,
    );
  });

  it("rejects an empty file among the others", async () => {
    const empty = newPath();
    writeFileSync(empty, "");
    const job = defineMapJob({
      name: "rows",
      input: parquetFiles([orders, empty]),
      map() {},
      output: textFiles(),
    });
    await expect(runJob(job, { output: newPath() })).rejects.toThrow(/file is empty/);
  });
});

describe("a job that copies rows", () => {
  async function copied(input: string, columns: ParquetOutputOptions["columns"]): Promise<string> {
    const job = defineMapJob<object>({
      name: "copy",
      input: parquetFiles(input, { largeIntegers: "bigint" }),
      map: (row, write) => write(row.json() as object),
      output: parquetOutput({ columns }),
    });
    const output = newPath();
    await runJob(job, { output });
    return `'${output}/*.parquet'`;
  }

  it("reads a partitioned table that gained a column as DuckDB does", async () => {
    const table = newPath();
    const rows = `(VALUES (1, 'São Paulo/SP', 2026, '09', DATE '2026-05-01'), (2, NULL, NULL, '10', NULL),
      (3, '100% a=b', -1, '11', DATE '2026-05-02')) AS t(n, city, y, m, d)`;
    const options = "FORMAT parquet, PARTITION_BY (city, y, m, d), APPEND";
    await duckdb.run(`COPY (FROM ${rows}) TO '${table}' (${options})`);
    await duckdb.run(`COPY (SELECT *, 'new' AS note FROM ${rows}) TO '${table}' (${options})`);
    const columns = {
      n: "integer",
      note: "text?",
      city: "text?",
      y: "integer?",
      m: "text",
      d: "date?",
    } as const;
    const select = "SELECT n::BIGINT, note, city, y, m, d FROM";
    expect(await query(`${select} ${await copied(table, columns)} ORDER BY ALL`)).toEqual(
      await query(
        `${select} read_parquet('${table}/**/*.parquet', union_by_name = true) ORDER BY ALL`,
      ),
    );
  });

  it.each([
    ["TIMESTAMP_MS", "timestamp", ["1969-12-31 23:59:59.999", "infinity", "-infinity"]],
    ["TIMESTAMP", "timestamp(6)", ["2026-05-01 12:00:00.000001", "0001-01-01", "infinity"]],
    ["DATE", "date", ["2026-05-01", "0044-03-15 (BC)", "infinity", "-infinity"]],
    ["DECIMAL(12, 2)", "decimal(12,2)", ["-0.07", "9999999999.99"]],
    ["DECIMAL(38, 10)", "decimal(38,10)", ["-1234567890123456789012345678.0000000001", "0"]],
    ["UBIGINT", "decimal(20,0)", ["18446744073709551615"]],
    ["DOUBLE", "number", ["nan", "-inf", "1e300"]],
    ["BLOB", "bytes", ["\\xFF\\x00", ""]],
    ["BIGINT[]", "json", ["[9223372036854775807, NULL]", "[]"]],
  ] as const)("preserves %s as %s", async (sqlType, type, values) => {
    const input = newPath();
    const source = `SELECT unnest(['${values.join("', '")}', NULL])::${sqlType} AS v`;
    await duckdb.run(`SET TimeZone = 'UTC'; COPY (${source}) TO '${input}' (FORMAT parquet)`);
    const output = await copied(input, { v: `${type}?` });
    expect(await query(`SELECT v::${sqlType}::VARCHAR FROM ${output}`)).toEqual(
      await query(`SELECT v::VARCHAR FROM (${source})`),
    );
  });
});

describe("parquetOutput", () => {
  async function written(
    rows: readonly object[],
    options: Parameters<typeof parquetOutput>[0],
  ): Promise<string> {
    const input = newPath();
    writeFileSync(input, JSON.stringify(rows.map((_, index) => index)));
    const job = defineMapJob({
      name: "rows",
      input: jsonArrays(input),
      map: (index, write) => write(rows[index.json() as number]!),
      output: parquetOutput(options),
    });
    const output = newPath();
    await runJob(job, { output });
    return join(output, "part-00000.parquet");
  }

  it("writes every type so that DuckDB reads the same values", async () => {
    const columns = {
      t: "text?",
      n: "number?",
      i: "integer?",
      b: "boolean?",
      at: "timestamp?",
      raw: "bytes?",
      j: "json?",
    } as const;
    const row = {
      t: "北京",
      n: 0.1,
      i: 2n ** 63n - 1n,
      b: false,
      at: new Date(1_500),
      raw: Buffer.from("x"),
      j: { a: [1] },
    };
    const file = await written([row, {}], { columns });
    expect(
      await query(`SELECT t, n, i, b, epoch_ms("at"), raw::VARCHAR, j ->> '$.a[0]' FROM '${file}'`),
    ).toEqual([
      ["北京", 0.1, "9223372036854775807", false, "1500", "x", "1"],
      [null, null, null, null, null, null, null],
    ]);
  });

  it("keeps the order of rows across row groups", async () => {
    const rows = Array.from({ length: 1_000 }, (_, n) => ({ n }));
    const file = await written(rows, { columns: { n: "number" }, rowGroupBytes: 2_400 });
    expect(await query(`SELECT n FROM '${file}'`)).toEqual(rows.map(({ n }) => [n]));
    expect(await query(`SELECT count(*) FROM parquet_metadata('${file}')`)).toEqual([["4"]]);
  });

  it.each([
    [{ v: 1.5 }, "integer", /"v" must be an integer .*not 1\.5/],
    [{ v: 2n ** 63n }, "integer", /must be an integer of 64 bits/],
    [{ v: "1" }, "number", /must be a number, not "1"/],
    [{ v: new Date(NaN) }, "timestamp", /valid Date/],
    [{ v: { a: new Map() } }, "json", /"v" must be a value that JSON can represent/],
    [{ v: "2026-05-01T12:00:00.000001Z" }, "timestamp", /use "timestamp\(6\)"/],
    [{}, "text", /end its type with "\?"/],
  ] as const)("rejects %o as %s", async (row, type, message) => {
    await expect(written([row], { columns: { v: type } })).rejects.toThrow(message);
  });

  it("rejects columns without valid types", () => {
    expect(() => parquetOutput({ columns: ["a"] as never })).toThrow(/object of column types/);
    expect(() => parquetOutput({ columns: { a: "string" as never } })).toThrow(
      /columns\.a must be "text"/,
    );
  });
});
