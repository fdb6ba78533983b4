import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type DuckDBConnection, DuckDBInstance } from "@duckdb/node-api";
import { afterAll } from "vitest";

export interface DuckDbSetup {
  readonly duckdb: DuckDBConnection;
  /** Returns an unused path in a temporary directory. */
  readonly newPath: () => string;
}

/** Opens an in-memory DuckDB and a temporary directory, until the test file's last test has run. */
export async function setUpDuckDb(): Promise<DuckDbSetup> {
  const directory = mkdtempSync(join(tmpdir(), "parquet-"));
  const duckdb = await (await DuckDBInstance.create()).connect();
  afterAll(() => {
    duckdb.closeSync();
    rmSync(directory, { recursive: true });
  });
  let paths = 0;
  return { duckdb, newPath: () => join(directory, String(paths++)) };
}
