import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DuckDBInstance } from "@duckdb/node-api";
import { type Bench, defineBench, measured, type Sample } from "@quorate/bench";
import { asyncBufferFromFile, parquetReadObjects } from "hyparquet";
import { readParquet } from "../src/parquet/index.ts";

/** Reads two of four columns into objects, in millions of rows per second of CPU time. */
const bench: Bench = defineBench(async (options) => {
  const rows = options.quick ? 1_000 : 1_000_000;
  const directory = mkdtempSync(join(tmpdir(), "quorate-bench-"));
  const path = join(directory, "orders.parquet");
  const duckdb = await (await DuckDBInstance.create(":memory:", { threads: "1" })).connect();
  const rate = (countRows: () => Promise<number>) => async (): Promise<Sample> => {
    const before = process.cpuUsage();
    const count = await countRows();
    const { user, system } = process.cpuUsage(before);
    return { value: count / (user + system) };
  };
  try {
    await duckdb.run(`
      COPY (
        SELECT i AS id, 'city ' || i % 5 AS city, i * 7919 % 100000 / 100 AS total,
          md5(i::VARCHAR) AS note
        FROM range(${rows}) AS t(i)
      ) TO '${path}'`);
    return [
      await measured(options, {
        case: "rows of Parquet, two columns of four",
        unit: "M rows/s",
        ours: rate(async () => {
          let count = 0;
          const fields = { city: "text", total: "number" } as const;
          for await (const _ of readParquet(path, { fields })) count++;
          return count;
        }),
        peers: {
          hyparquet: rate(async () => {
            const file = await asyncBufferFromFile(path);
            return (await parquetReadObjects({ file, columns: ["city", "total"] })).length;
          }),
          DuckDB: rate(async () => {
            const result = await duckdb.runAndReadAll(`SELECT city, total FROM '${path}'`);
            return result.getRowObjects().length;
          }),
        },
      }),
    ];
  } finally {
    duckdb.closeSync();
    rmSync(directory, { recursive: true });
  }
});

export default bench;
