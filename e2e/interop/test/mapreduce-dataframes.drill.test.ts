import { execFileSync } from "node:child_process";
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { homedir, tmpdir } from "node:os";
import { join } from "node:path";
import { DuckDBInstance } from "@duckdb/node-api";
import { defineMapJob, type Output, partitionedDirectories, runJob } from "@quorate/mapreduce";
import { parquetFiles, parquetOutput } from "@quorate/mapreduce/parquet";
import { afterAll, beforeAll, describe, expect, it } from "vitest";

const cache =
  process.env["QUORATE_CACHE"] ??
  join(process.env["XDG_CACHE_HOME"] ?? join(homedir(), ".cache"), "quorate");
const LIBRARIES = join(cache, "dataframes");
const missing = existsSync(join(LIBRARIES, "fetched"))
  ? ""
  : " (skipped: run packages/mapreduce/test/peers/fetch dataframes)";

const PRELUDE = `
import sys, pandas as pd, polars as pl
from datetime import date
from decimal import Decimal
table = pd.DataFrame({
  "n": [1, 2**62 + 1],
  "city": ["São Paulo/SP", "Rome"],
  "share": [0.1, float("inf")],
  "total": [Decimal("12.30"), Decimal("-12345678901234567890.01")],
  "at": pd.to_datetime([1, 1_777_636_800_000_000_001], unit="ns", utc=True),
  "day": [date(1969, 12, 31), date(2026, 5, 1)],
  "raw": [b"\\xff", None],
  "paid": [True, False],
})
def same(found):
  rows = lambda frame: frame.sort_values("n")[list(table)].astype(object).values.tolist()
  print("same" if rows(found) == rows(table) else rows(found))
`;

/** Python can hang at its exit after pyarrow has written a data set, so this skips the cleanup. */
const EXIT = "\nimport os; sys.stdout.flush(); os._exit(0)";

function python(code: string, path: string): string {
  const env = { ...process.env, PYTHONPATH: LIBRARIES };
  return execFileSync("python3", ["-c", PRELUDE + code + EXIT, path], {
    env,
    encoding: "utf8",
  }).trim();
}

const columns = {
  n: "integer",
  share: "number",
  total: "decimal(22,2)",
  at: "timestamp(9)",
  day: "date",
  raw: "bytes?",
  paid: "boolean",
} as const;

interface Row {
  readonly city: string;
}

const OUTPUTS: Readonly<Record<string, Output<Row>>> = {
  plain: parquetOutput({ columns: { ...columns, city: "text" } }),
  partitioned: partitionedDirectories(({ city }) => ({ city }), parquetOutput<Row>({ columns })),
};

describe.skipIf(missing !== "")(`a copy of a partitioned table from pandas${missing}`, () => {
  let directory: string;
  beforeAll(async () => {
    directory = mkdtempSync(join(tmpdir(), "dataframes-"));
    const table = join(directory, "table");
    python('table.to_parquet(sys.argv[1], partition_cols=["city"])', table);
    for (const [name, output] of Object.entries(OUTPUTS)) {
      const job = defineMapJob<Row>({
        name,
        input: parquetFiles(table, { largeIntegers: "bigint" }),
        map: (row, write) => write(row.json() as Row),
        output,
      });
      await runJob(job, { output: join(directory, name) });
    }
  });
  afterAll(() => rmSync(directory, { recursive: true }));

  describe.each(Object.keys(OUTPUTS))("in a %s directory", (name) => {
    it("is the same table in pandas", () => {
      expect(python("same(pd.read_parquet(sys.argv[1]))", join(directory, name))).toBe("same");
    });

    it("is the same table in Polars", () => {
      const code = "same(pl.read_parquet(sys.argv[1]).to_arrow().to_pandas())";
      expect(python(code, join(directory, name))).toBe("same");
    });

    it("is the same table in DuckDB", async () => {
      const duckdb = await (await DuckDBInstance.create()).connect();
      const rows = async (table: string) => {
        const source = `read_parquet('${join(directory, table)}/**/*.parquet')`;
        const sql = `SELECT city, "${Object.keys(columns).join('", "')}" FROM ${source} ORDER BY n`;
        return (await duckdb.runAndReadAll(sql)).getRowsJson();
      };
      expect(await rows(name)).toEqual(await rows("table"));
      duckdb.closeSync();
    });
  });
});
