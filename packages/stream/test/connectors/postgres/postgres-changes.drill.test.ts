import { setTimeout as delay } from "node:timers/promises";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { startPostgres } from "@quorate/servers";
import pg from "pg";
import { describe, expect, it, onTestFinished } from "vitest";
import { postgresChanges, postgresCheckpoints } from "../../../src/postgres.ts";
import { createPipeline, runPipeline } from "../../../src/index.ts";
import { missing } from "./server.ts";

const MAX_GROWTH_BYTES = 32 * 2 ** 20;

setFlagsFromString("--expose-gc");
const collectGarbage = runInNewContext("gc") as () => void;

function liveBytes(): number {
  // Buffers are freed after the collection that finds them unused.
  collectGarbage();
  collectGarbage();
  const { heapUsed, external } = process.memoryUsage();
  return heapUsed + external;
}

describe.skipIf(missing !== "")(`postgresChanges with a stalling sink${missing}`, () => {
  it.each([
    { rows: 1_000_000, width: 100 },
    { rows: 2_000, width: 100_000 },
  ])(
    "reads a table and a transaction of $rows rows of $width bytes in bounded memory",
    async ({ rows, width }) => {
      const server = await startPostgres({ wal_level: "logical", fsync: "off", autovacuum: "off" });
      onTestFinished(() => server.stop());
      const pool = new pg.Pool({ host: "127.0.0.1", port: server.port, user: "postgres" });
      pool.on("error", () => {});
      onTestFinished(() => pool.end());
      const insert = `INSERT INTO t SELECT n, repeat('x', ${width}) FROM generate_series(1, ${rows}) n`;
      await pool.query(
        `CREATE TABLE t (id int, v text); ALTER TABLE t REPLICA IDENTITY FULL; ${insert}`,
      );

      const seen = { count: 0, sum: 0 };
      const samples = [liveBytes()];
      const write = async (ids: readonly number[]): Promise<void> => {
        for (const id of ids) {
          seen.sum += id;
          if (seen.count++ % (rows / 4) !== 0) continue;
          await delay(1_000); // A slow sink, behind which an unbounded reader would fill the memory.
          samples.push(liveBytes());
        }
      };
      const pipeline = createPipeline();
      pipeline
        .from(postgresChanges<{ t: { id: number } }>(pool, { slot: "s", tables: ["t"] }))
        .named("in")
        .map(({ row }) => row!.id)
        .to({ recover() {}, open: () => ({ write, prepare() {}, commit() {} }) }, "out");
      const checkpoints = postgresCheckpoints(pool, { name: "drill" });
      const run = runPipeline(pipeline, { checkpoints, sinkRecords: 100 });
      onTestFinished(async () => void (await run.stop()));
      await expect.poll(() => seen.count, { timeout: 120_000 }).toBe(rows);
      await pool.query(insert);
      await expect
        .poll(() => seen, { timeout: 120_000 })
        .toEqual({ count: 2 * rows, sum: rows * (rows + 1) });
      const growth = Math.max(...samples) - samples[0]!;
      console.log(`Live memory grew by ${(growth / 2 ** 20).toFixed(1)} MiB`);
      expect(growth).toBeLessThan(MAX_GROWTH_BYTES);
    },
    300_000,
  );
});
