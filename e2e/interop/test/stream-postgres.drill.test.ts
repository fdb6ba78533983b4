import { execFileSync, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { type AddressInfo, connect, createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { seededRandom } from "@quorate/runtime";
import { noPostgres, startPostgres } from "@quorate/servers";
import pg from "pg";
import { afterAll, beforeAll, describe, expect, it, onTestFailed, onTestFinished } from "vitest";

const ROOT = join(import.meta.dirname, "../../..");
const GUIDE = readFileSync(join(ROOT, "docs/reference/stream-postgres.md"), "utf8");
const [PREPARE, PROGRAM, QUERY, START_OVER] = Array.from(
  GUIDE.matchAll(/^```\w[^\n]*\n(.*?)^```/gms),
  ([, code]) => code,
);
/** Like the test itself, the program uses the build only if vitest has a `--mode`. */
const CONDITION = process.env.MODE === "test" ? "@quorate/source" : "node";
/** The timeout catches hangs only. */
const WAIT = { timeout: 120_000, interval: 50 };
/** More than the sink's `maxRecords`, so that it stages output during the snapshot. */
const ORDERS = 160_000;

/** One transaction of the application. */
const randomWrites = (pick: (count: number) => number) => `
  INSERT INTO orders VALUES (${pick(300)}, ${pick(40)}, ${pick(9_999)}) ON CONFLICT DO NOTHING;
  INSERT INTO customers VALUES (${pick(40)}, 'r' || ${pick(7)}) ON CONFLICT DO NOTHING;
  UPDATE orders SET cents = ${pick(9_999)} WHERE id = ${pick(300)};
  UPDATE orders SET customer = ${pick(40)} WHERE id = ${pick(300)};
  UPDATE orders SET id = -txid_current() WHERE id = ${pick(900)};
  UPDATE customers SET region = 'r' || ${pick(7)} WHERE id = ${pick(80)};
  DELETE FROM orders WHERE id = ${pick(900)};
  DELETE FROM customers WHERE id = ${pick(200)}`;

let directory: string;

beforeAll(() => {
  directory = mkdtempSync(join(tmpdir(), "quorate-revenue-"));
  symlinkSync(join(import.meta.dirname, "../node_modules"), join(directory, "node_modules"));
  writeFileSync(join(directory, "revenue.mts"), PROGRAM);
});
afterAll(() => rmSync(directory, { recursive: true }));

/** Prepares a server with the guide's commands. */
async function openShop() {
  const server = await startPostgres();
  onTestFinished(() => server.stop());
  const random = seededRandom("writes");
  const pick = (count: number) => Math.floor(random.next() * count);
  const url = (user: string, port = server.port) => `postgres://${user}@127.0.0.1:${port}/postgres`;
  const restart = async (how: "clean" | "crash") => {
    const { pid } = server.process;
    if (how === "crash") await server.process.kill();
    else {
      process.kill(pid, "SIGINT");
      await expect.poll(() => isRunning(pid), WAIT).toBe(false);
    }
    await server.process.start();
  };
  execFileSync("psql", ["-X", "-v", "ON_ERROR_STOP=1", url("postgres")], {
    input: PREPARE,
    stdio: "pipe",
  });
  await restart("clean");
  const pool = new pg.Pool({ connectionString: url("postgres") }).on("error", () => {});
  onTestFinished(() => pool.end());
  const sql = async (text: string) => (await pool.query(text)).rows;
  const totals = (query: string) =>
    sql(`SELECT * FROM (${query.replace(";", "")}) t WHERE cents <> 0 ORDER BY region`);
  const revenue = () => totals("TABLE revenue");
  return {
    sql,
    restart,
    revenue,
    start: () => startProgram(url("pipeline")),
    startStalling: async (bytes: number) =>
      startProgram(url("pipeline", await stallingProxy(server.port, bytes))),
    until: (query: string) =>
      expect.poll(() => sql(query), { ...WAIT, message: query }).not.toEqual([]),
    progress: async () => expect.poll(revenue, WAIT).not.toEqual(await revenue()),
    async expectQueryResult() {
      const expected = await totals(QUERY);
      expect(expected.length).toBeGreaterThan(3);
      await expect.poll(revenue, WAIT).toEqual(expected);
    },
    async whileWriting(faults: () => Promise<void>) {
      const done = new AbortController();
      const writing = (async () => {
        // Writes fail while the server is down. The pause sets their rate.
        while (!done.signal.aborted) await Promise.allSettled([sql(randomWrites(pick)), sleep(20)]);
      })();
      await faults().finally(() => done.abort());
      await writing;
    },
  };
}

/** Returns the port of a proxy that stalls each replication connection after about `bytes`. */
async function stallingProxy(port: number, bytes: number): Promise<number> {
  const proxy = createServer((client) => {
    const server = connect(port, "127.0.0.1").on("error", () => client.destroy());
    client.on("error", () => {}).on("close", () => server.destroy());
    client.pipe(server).pipe(client);
    client.once("data", (startup) => {
      if (startup.includes("replication"))
        server.on("data", () => server.bytesRead > bytes && server.unpipe(client));
    });
  });
  await once(proxy.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void proxy.close());
  return (proxy.address() as AddressInfo).port;
}

function isRunning(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
}

function startProgram(url: string) {
  const env = { ...process.env, DATABASE_URL: url };
  const args = [
    "-C",
    CONDITION,
    "--import",
    "@oxc-node/core/register",
    join(directory, "revenue.mts"),
  ];
  const child = spawn(process.execPath, args, { cwd: ROOT, env });
  let output = "";
  child.stderr.on("data", (more) => (output += more));
  const exit = once(child, "close").then(([code]) => ({ code, output }));
  const kill = (signal: NodeJS.Signals = "SIGKILL") => (child.kill(signal), exit);
  onTestFinished(async () => void (await kill()));
  onTestFailed(() => console.log(`process ${child.pid}:\n${output}`));
  return { exit, kill };
}

const FENCED = { code: 1, output: expect.stringContaining("another run has taken over") };
const STAGING =
  "SELECT FROM pg_stat_activity WHERE query LIKE 'INSERT INTO quorate_stream_progress_rows%' AND xact_start IS NOT NULL";
const IN_SNAPSHOT = `SELECT FROM pg_stat_activity WHERE backend_type = 'walsender' AND query LIKE 'SELECT % FROM ONLY public.orders%'`;

it("the guide's program passes a strict type check", { timeout: WAIT.timeout }, () => {
  const flags = `--noEmit --strict --exactOptionalPropertyTypes --noUncheckedIndexedAccess
    --skipLibCheck --module nodenext
    --allowImportingTsExtensions --customConditions ${CONDITION} revenue.mts`;
  const args = [join(ROOT, "node_modules/typescript/bin/tsc"), ...flags.split(/\s+/)];
  const compiled = spawnSync(process.execPath, args, { cwd: directory, encoding: "utf8" });
  expect(compiled).toMatchObject({ status: 0, stdout: "" });
});

describe("the guide's table equals its query", { timeout: 600_000 }, () => {
  it("after kills, truncations, restarts of the server and overlapping instances", async ({
    skip,
  }) => {
    if (noPostgres) skip(noPostgres);
    const shop = await openShop();
    await shop.sql("ALTER TABLE orders ADD euros int GENERATED ALWAYS AS (cents / 100) STORED");
    let program = shop.start();
    const replace = async () => {
      const old = program;
      program = shop.start();
      expect(await old.exit).toEqual(FENCED);
    };
    const kill = async () => {
      await program.kill();
      program = shop.start();
    };
    const faults = [
      kill,
      replace,
      () => shop.restart("clean"),
      () => shop.sql("TRUNCATE orders").then(kill),
      () => shop.restart("crash"),
      () => shop.sql("TRUNCATE customers").then(replace),
      async () => {
        const old = program;
        const [{ epoch }] = await shop.sql("TABLE pipeline.quorate_stream_checkpoints");
        void old.kill("SIGSTOP");
        program = shop.start();
        await shop.until(
          `SELECT FROM pipeline.quorate_stream_checkpoints WHERE epoch <> '${epoch}'`,
        );
        expect(await old.kill("SIGCONT")).toEqual(FENCED);
      },
    ];
    const random = seededRandom("faults");
    for (const fault of faults) {
      await shop.whileWriting(async () => {
        await shop.progress();
        // The fault falls anywhere between two checkpoints.
        await sleep(random.next() * 1_000);
        await fault();
        await shop.progress();
      });
      await shop.expectQueryResult();
    }
    await replace(); // The stream is quiet.
    await shop.whileWriting(shop.progress);
    await shop.expectQueryResult();
    expect(await program.kill("SIGTERM")).toMatchObject({ code: 0 });
    await shop.until("SELECT FROM pg_replication_slots WHERE NOT active");
    await shop.sql(START_OVER);
    shop.start();
    await shop.expectQueryResult();
  });

  it("after a kill and a takeover inside the snapshot, and a kill inside a transaction", async ({
    skip,
  }) => {
    if (noPostgres) skip(noPostgres);
    const shop = await openShop();
    await shop.sql(`
      INSERT INTO customers SELECT id, 'r' || id % 7 FROM generate_series(0, 9999) id;
      INSERT INTO customers SELECT id, 'bulk' FROM generate_series(10000, 19999) id;
      INSERT INTO orders SELECT id, id % 10000, 1 FROM generate_series(1, ${ORDERS}) id`);
    let program = shop.start();
    await shop.whileWriting(async () => {
      await shop.until(IN_SNAPSHOT);
      await program.kill();
      const old = shop.start();
      await shop.until(STAGING);
      // The pause keeps it inside the snapshot until its successor has started.
      void old.kill("SIGSTOP");
      program = shop.start();
      await shop.until("SELECT FROM pg_stat_activity WHERE wait_event = 'advisory'");
      expect(await shop.revenue()).toEqual([]);
      expect(await old.kill("SIGCONT")).toEqual(FENCED);
      await shop.progress();
    });
    await shop.expectQueryResult();

    await program.kill("SIGTERM");
    // An update takes more than 50 bytes, so only a part of the transaction arrives.
    program = await shop.startStalling(ORDERS * 25);
    await shop.sql("UPDATE orders SET customer = customer + 10000 WHERE id > 1000");
    const moved = "SELECT cents::int FROM revenue WHERE region = 'bulk'";
    await shop.until(moved);
    await program.kill();
    expect((await shop.sql(moved))[0].cents).toBeLessThan(ORDERS - 1_000);
    shop.start();
    await shop.expectQueryResult();
  });
});
