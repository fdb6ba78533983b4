import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { homedir, tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { DuckDBInstance } from "@duckdb/node-api";
import { defineMapJob, partitionedDirectories, runJob, textLines } from "@quorate/mapreduce";
import { parquetOutput } from "@quorate/mapreduce/parquet";
import { download, listObjects } from "@quorate/runtime/s3/internal";
import * as seaweedfs from "@quorate/test-kit/seaweedfs";
import { expect, it, onTestFinished, vi } from "vitest";

const cache =
  process.env["QUORATE_CACHE"] ??
  join(process.env["XDG_CACHE_HOME"] ?? join(homedir(), ".cache"), "quorate");
const LIBRARIES = join(cache, "dataframes");
const missing = existsSync(join(LIBRARIES, "fetched"))
  ? seaweedfs.missing
  : " (skipped: run packages/mapreduce/test/peers/fetch dataframes)";

const POLARS = `
import os, polars as pl
options = {"aws_endpoint_url": os.environ["AWS_ENDPOINT_URL_S3"], "aws_allow_http": "true"}
print(pl.read_parquet("s3://data/out/", storage_options=options, credential_provider=None).sort("n").rows())`;

it.skipIf(missing !== "")(`Polars and DuckDB read a replaced result on S3${missing}`, async () => {
  const server = await seaweedfs.startSeaweedfs();
  const directory = mkdtempSync(join(tmpdir(), "dataframes-"));
  onTestFinished(async () => {
    vi.unstubAllEnvs();
    rmSync(directory, { recursive: true });
    await server.stop();
  });
  const bucket = await seaweedfs.createBucket(server, "data");
  for (const [name, value] of Object.entries(seaweedfs.s3Variables(server.port))) {
    vi.stubEnv(name, value === "" ? undefined : value);
  }
  const job = defineMapJob<{ n: number }>({
    name: "numbers",
    input: textLines(join(directory, "in")),
    map: (line, write) => write({ n: Number(line.text()) }),
    output: partitionedDirectories(
      ({ n }) => ({ parity: n % 2 === 0 ? "even" : "odd" }),
      parquetOutput({ columns: { n: "integer" } }),
    ),
  });
  for (const numbers of ["7\n8\n9\n", "1\n2\n"]) {
    writeFileSync(join(directory, "in"), numbers);
    await runJob(job, { output: "s3://data/out", overwrite: true });
  }

  const env = { ...process.env, PYTHONPATH: LIBRARIES };
  const printed = execFileSync("python3", ["-c", POLARS], { env, encoding: "utf8" });
  expect(printed.trim()).toBe("[(1, 'odd'), (2, 'even')]");

  // DuckDB would download its S3 extension, so it reads a copy of all objects.
  for (const { key } of await listObjects(bucket, "out/")) {
    if (key.endsWith("/")) continue;
    mkdirSync(dirname(join(directory, key)), { recursive: true });
    const chunks: Uint8Array[] = [];
    for await (const chunk of download(bucket, key)) chunks.push(chunk);
    writeFileSync(join(directory, key), Buffer.concat(chunks));
  }
  const duckdb = await (await DuckDBInstance.create()).connect();
  const sql = `SELECT n::integer, parity FROM '${directory}/out/**/*.parquet' ORDER BY n`;
  expect((await duckdb.runAndReadAll(sql)).getRowsJson()).toEqual([
    [1, "odd"],
    [2, "even"],
  ]);
  duckdb.closeSync();
});
