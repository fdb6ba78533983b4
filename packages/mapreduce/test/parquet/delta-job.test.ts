import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { defineMapJob, jsonLines as jsonInput, jsonLinesFiles, runJob } from "../../src/index.ts";
import { parquetFiles, parquetOutput } from "../../src/parquet/index.ts";

function scratch(): string {
  const directory = mkdtempSync(join(tmpdir(), "quorate-programs-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  return directory;
}

function write(path: string, rows: readonly object[]): void {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, rows.map((row) => `${JSON.stringify(row)}\n`).join(""));
}

it("an append-only Delta table is read", async () => {
  const root = scratch();
  const rows = [{ km: 4 }, { km: 3 }];
  write(`${root}/trips.jsonl`, rows);
  const convert = defineMapJob<object>({
    name: "convert",
    input: jsonInput(`${root}/trips.jsonl`),
    map: (row, emit) => emit(row.json() as object),
    output: parquetOutput({ columns: { km: "integer" } }),
  });
  await runJob(convert, { output: `${root}/table` });
  write(`${root}/table/_delta_log/00000000000000000000.json`, [
    { protocol: { minReaderVersion: 1, minWriterVersion: 2 } },
    { metaData: { format: { provider: "parquet" }, partitionColumns: [], configuration: {} } },
    { add: { path: "part-00000.parquet", partitionValues: {}, dataChange: true } },
  ]);

  const copy = defineMapJob<object>({
    name: "copy",
    input: parquetFiles(`${root}/table`),
    map: (row, emit) => emit(row.json() as object),
    output: jsonLinesFiles(),
  });
  await runJob(copy, { output: `${root}/copy` });
  expect(readFileSync(`${root}/copy/part-00000.jsonl`, "utf8")).toBe('{"km":4}\n{"km":3}\n');
});
