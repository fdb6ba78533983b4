import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DuckDBInstance } from "@duckdb/node-api";
import { afterAll, beforeAll, describe, expect, it } from "vitest";

const directory = mkdtempSync(join(tmpdir(), "table-join-"));
const duckdb = await (await DuckDBInstance.create()).connect();
afterAll(() => {
  duckdb.closeSync();
  rmSync(directory, { recursive: true });
});

/** Runs the program, and returns its exit code or the signal that killed it. */
async function run(...killAfter: string[]): Promise<unknown> {
  const program = join(import.meta.dirname, "programs/join-tables.js");
  const child = spawn(process.execPath, [program, directory, ...killAfter], {
    stdio: "inherit",
    timeout: 60_000,
  });
  const [code, signal] = await once(child, "exit");
  return signal ?? code;
}

const rows = async (query: string) =>
  (await duckdb.runAndReadAll(`${query} ORDER BY ALL`)).getRowsJson().map(String);
const written = (path: string) =>
  `read_csv('${directory}/${path}', header = false, columns = { l: BIGINT, r: BIGINT })`;
const JOIN = "FROM lefts JOIN rights USING (key)";

describe("after three kills inside a for await loop", () => {
  beforeAll(async () => {
    // Each side has repeated keys, and keys that the other lacks.
    await duckdb.run(`
      CREATE TABLE lefts AS SELECT i AS id, hash(i) % 900 AS key FROM range(3000) AS t(i);
      CREATE TABLE rights AS SELECT i AS id, 100 + hash(-i) % 900 AS key FROM range(3000) AS t(i);
      COPY lefts TO '${directory}/lefts.csv';
      COPY rights TO '${directory}/rights.csv'`);
    const ends = [await run("0"), await run("7"), await run("900"), await run()].join();
    if (ends !== "SIGKILL,SIGKILL,SIGKILL,0") throw new Error(`the runs ended: ${ends}`);
  });

  it("tableJoin has written each pair of DuckDB's join once", async () => {
    const expected = await rows(`SELECT lefts.id, rights.id ${JOIN}`);
    expect(await rows(`FROM ${written("pairs/part-*")}`)).toEqual(expected);
  });

  it('the last result of each record with keep: "last" has the newest row of its key', async () => {
    const expected = await rows(`SELECT lefts.id, max(rights.id) ${JOIN} GROUP BY ALL`);
    const upserts = written("upserts/part-*");
    expect(await rows(`SELECT l, max(r) FROM ${upserts} GROUP BY l`)).toEqual(expected);
  });

  it.each(["left", "right", "full"])("a %s interval join equals DuckDB's", async (outer) => {
    const on = "lefts.key = rights.key AND rights.id BETWEEN lefts.id - 200 AND lefts.id + 400";
    const expected = await rows(
      `SELECT lefts.id, rights.id FROM lefts ${outer} JOIN rights ON ${on}`,
    );
    expect(await rows(`FROM ${written(`${outer}/part-*`)}`)).toEqual(expected);
  });

  it("the loop has finished every pair, and repeated only those after a checkpoint", async () => {
    const expected = await rows(`SELECT lefts.id, rights.id ${JOIN}`);
    expect(await rows(`SELECT DISTINCT * FROM ${written("loop.csv")}`)).toEqual(expected);
    const repeated = (await rows(`FROM ${written("loop.csv")}`)).length - expected.length;
    expect(repeated).toBeGreaterThanOrEqual(907);
    // Without its checkpoint, each killed run would have 500 more records repeated.
    expect(repeated).toBeLessThan(907 + 3 * 500);
  });
});
