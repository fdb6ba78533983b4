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
const codeOf = (page: string) =>
  Array.from(
    readFileSync(join(ROOT, "docs/reference", page), "utf8").matchAll(/^```\w[^\n]*\n(.*?)^```/gms),
    ([, code]) => code,
  );
const [PREPARE, VIEWS, QUERY] = codeOf("stream-postgres.md");
const [VIEW_TEST] = codeOf("stream-postgres-views.md");
const [FRESHNESS, RETIRE] = codeOf("stream-postgres-deploy.md");
const [PREPARE_HISTORY, HISTORY, START_OVER] = codeOf("stream-postgres-pipelines.md");
const PROGRAMS = {
  "revenue.mts": VIEWS,
  "overwrite.mts": VIEWS.replace("{ key:", "{ overwrite: true, key:"),
  "largest.mts": VIEWS.replace("group.sum", "group.max"),
  "view-test.mts": VIEW_TEST,
  "history.mts": HISTORY,
  "pipeline.mts": readFileSync(join(import.meta.dirname, "programs/revenue-pipeline.ts"), "utf8"),
};
type Program = keyof typeof PROGRAMS;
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
  for (const [name, code] of Object.entries(PROGRAMS)) writeFileSync(join(directory, name), code);
});
afterAll(() => rmSync(directory, { recursive: true }));

/** Prepares a server with the guide's commands. */
async function openShop(program: Program, setup = "") {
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
    input: PREPARE + setup,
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
    start: (name = program) => startProgram(name, url("pipeline")),
    startStalling: async (bytes: number) =>
      startProgram(program, url("pipeline", await stallingProxy(server.port, bytes))),
    until: (query: string) =>
      expect.poll(() => sql(query), { ...WAIT, message: query }).not.toEqual([]),
    progress: async () => expect.poll(revenue, WAIT).not.toEqual(await revenue()),
    async expectQueryResult(query = QUERY) {
      const expected = await totals(query);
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

function startProgram(name: Program, url: string) {
  const env = { ...process.env, DATABASE_URL: url };
  const args = ["-C", CONDITION, join(directory, name)];
  const child = spawn(process.execPath, args, { cwd: ROOT, env });
  let output = "";
  for (const stream of [child.stdout, child.stderr]) stream.on("data", (more) => (output += more));
  const exit = once(child, "close").then(([code]) => ({ code, output }));
  const kill = (signal: NodeJS.Signals = "SIGKILL") => (child.kill(signal), exit);
  onTestFinished(async () => void (await kill()));
  onTestFailed(() => console.log(`process ${child.pid}:\n${output}`));
  return { exit, kill };
}

const FENCED = { code: 1, output: expect.stringContaining("another run has taken over") };
const VIEWS_FENCED = { code: 0, output: expect.stringContaining("has taken over the views") };
const NO_DELETE = "REVOKE DELETE ON revenue FROM pipeline";
const STAGING =
  "SELECT FROM pg_stat_activity WHERE query LIKE 'INSERT INTO quorate_stream_progress_rows%' AND xact_start IS NOT NULL";
const IN_SNAPSHOT = `SELECT FROM pg_stat_activity WHERE backend_type = 'walsender' AND query LIKE 'SELECT % FROM ONLY public.orders%'`;

it("the programs pass a strict type check", { timeout: WAIT.timeout }, () => {
  const flags = `--noEmit --strict --exactOptionalPropertyTypes --noUncheckedIndexedAccess
    --skipLibCheck --module nodenext
    --allowImportingTsExtensions --customConditions ${CONDITION} ${Object.keys(PROGRAMS).join(" ")}`;
  const args = [join(ROOT, "node_modules/typescript/bin/tsc"), ...flags.split(/\s+/)];
  const compiled = spawnSync(process.execPath, args, { cwd: directory, encoding: "utf8" });
  expect(compiled).toMatchObject({ status: 0, stdout: "" });
});

describe("the guides", { timeout: 600_000 }, () => {
  it("test a view without a database", async () => {
    expect(await startProgram("view-test.mts", "").exit).toMatchObject({ code: 0 });
  });

  it("keep a view through a kill, a crash and a changed query, and retire it", async ({ skip }) => {
    if (noPostgres) skip(noPostgres);
    const shop = await openShop("revenue.mts");
    await shop.sql(`
      INSERT INTO customers SELECT id, 'r' || id % 7 FROM generate_series(0, 99) id;
      INSERT INTO orders SELECT id, id % 100, id FROM generate_series(1, 1000) id`);
    let program = shop.start();
    await shop.whileWriting(async () => {
      await shop.progress();
      await program.kill();
      program = shop.start();
      await shop.progress();
      await shop.restart("crash");
      await shop.progress();
    });
    await shop.expectQueryResult();
    const changed = shop.start("largest.mts");
    expect(await program.exit).toEqual(VIEWS_FENCED);
    expect((await program.exit).output).toContain("QUORATE_VIEWS_REBUILD");
    await shop.expectQueryResult(QUERY.replace("sum(cents)", "max(cents)::bigint"));
    expect(await shop.sql(FRESHNESS)).toEqual([{ age: expect.anything() }]);
    expect(await changed.kill("SIGTERM")).toMatchObject({ code: 0 });
    await shop.until("SELECT WHERE NOT EXISTS (TABLE pg_replication_slots)");
    await shop.sql(RETIRE);
    expect(await shop.sql(FRESHNESS)).toEqual([]);
  });

  it("record each change once and in order, and start over", async ({ skip }) => {
    if (noPostgres) skip(noPostgres);
    const shop = await openShop("history.mts", PREPARE_HISTORY);
    const history = () => shop.sql("SELECT op, data['cents'] AS cents FROM history ORDER BY id");
    const expected: object[] = [];
    const change = (statement: string, op: string, cents: number | null) => {
      expected.push({ op, cents });
      return shop.sql(statement);
    };
    await change("INSERT INTO orders VALUES (1, 1, 10)", "insert", 10);
    const first = shop.start();
    await expect.poll(history, WAIT).toEqual(expected);
    await change("UPDATE orders SET cents = 20", "update", 20);
    await first.kill();
    await change("DELETE FROM orders", "delete", 20);
    await change("TRUNCATE orders", "truncate", null);
    const second = shop.start();
    await expect.poll(history, WAIT).toEqual(expected);
    expect(await second.kill("SIGTERM")).toMatchObject({ code: 0 });
    await shop.until("SELECT WHERE NOT EXISTS (SELECT FROM pg_replication_slots WHERE active)");
    await shop.sql(START_OVER);
    await change("INSERT INTO orders VALUES (2, 1, 30)", "insert", 30);
    shop.start();
    await expect.poll(history, WAIT).toEqual(expected);
  });
});

describe("the revenue pipeline's table equals its query", { timeout: 600_000 }, () => {
  it("after kills, truncations, restarts of the server and overlapping instances", async ({
    skip,
  }) => {
    if (noPostgres) skip(noPostgres);
    const shop = await openShop("pipeline.mts", NO_DELETE);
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
    await shop.sql(`${START_OVER.replaceAll("history", "revenue")} DELETE FROM revenue`);
    program = shop.start();
    await shop.expectQueryResult();

    // Views replace the pipeline.
    await program.kill("SIGTERM");
    await shop.until("SELECT FROM pg_replication_slots WHERE NOT active");
    await shop.sql("SELECT pg_drop_replication_slot('revenue')");
    await shop.sql("GRANT DELETE ON revenue TO pipeline; UPDATE orders SET cents = cents + 1");
    expect((await shop.start("revenue.mts").exit).output).toContain("overwrite: true");
    shop.start("overwrite.mts");
    await shop.expectQueryResult();
  });

  it("after a kill and a takeover inside the snapshot, and a kill inside a transaction", async ({
    skip,
  }) => {
    if (noPostgres) skip(noPostgres);
    const shop = await openShop("pipeline.mts", NO_DELETE);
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
