// Each source transaction takes the next number, and records the query's result under it. One output
// shows that number, so a reader can tell which result the other output must have.
import { type ChildProcess, spawn } from "node:child_process";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { type StartedServer, startPostgres, startStandbyOf } from "@quorate/servers";
import pg from "pg";
import { describe, expect, it, onTestFinished } from "vitest";
import { missing } from "../connectors/postgres/server.ts";
import { startRelay } from "./run-relay.ts";

const WAIT = { timeout: 60_000, interval: 20 };
const SETTINGS = { wal_level: "logical", fsync: "off", jit: "off", wal_keep_size: "64MB" };
const NEXT = "UPDATE counter SET n = n + 1;";
const RECORD = `INSERT INTO history SELECT (TABLE counter), region, sum(cents), min(cents)
  FROM orders JOIN customers c ON c.id = customer GROUP BY region;`;
const SCHEMA = `CREATE TABLE counter (n int NOT NULL); INSERT INTO counter VALUES (0);
  CREATE TABLE customers (id int PRIMARY KEY, region int);
  CREATE TABLE orders (id int PRIMARY KEY, customer int NOT NULL, cents int NOT NULL);
  ALTER TABLE counter REPLICA IDENTITY FULL; ALTER TABLE customers REPLICA IDENTITY FULL;
  ALTER TABLE orders REPLICA IDENTITY FULL;
  INSERT INTO customers SELECT n, n % 9 FROM generate_series(0, 19) n;
  INSERT INTO orders SELECT n, n % 20, n FROM generate_series(1, 2000) n;
  CREATE TABLE revenue (region int UNIQUE NULLS NOT DISTINCT, total bigint, least int);
  CREATE TABLE shown (n int, factor int);
  CREATE TABLE history (n int, LIKE revenue); CREATE INDEX ON history (n); ${RECORD}`;
/** One transaction in 50 changes every order, and so spans several batches. */
const LOAD = `\\set id random(1, 2000)
  BEGIN; ${NEXT}
  DELETE FROM orders WHERE id = :id + 1;
  INSERT INTO orders VALUES (:id, :id % 19, :id) ON CONFLICT (id) DO UPDATE SET cents = random() * 999;
  UPDATE orders SET cents = cents + 1 WHERE :id % 50 = 0;
  UPDATE customers SET region = nullif(:id % 9, 0) WHERE id = :id % 20;
  ${RECORD} COMMIT;`;
const READ = `SELECT n, factor, ARRAY(SELECT (region, total, "least") FROM revenue ORDER BY 1)::text =
    ARRAY(SELECT (region, total * factor, "least" * factor) FROM history WHERE n = s.n ORDER BY 1)::text AS "isEqual"
  FROM shown s`;

function launch(program: string, values: readonly unknown[]): ChildProcess {
  const child = spawn(program, values.map(String), { stdio: ["pipe", "ignore", "inherit"] });
  onTestFinished(() => void child.kill("SIGKILL"));
  return child;
}

function connect<Server extends StartedServer>(server: Server) {
  onTestFinished(() => server.stop());
  const url = `postgres://postgres@127.0.0.1:${server.port}/postgres`;
  const pool = new pg.Pool({ connectionString: url }).on("error", () => {});
  onTestFinished(() => pool.end());
  const sql = async (text: string) => (await pool.query(text)).rows;
  const startLoad = () =>
    launch("pgbench", ["-n", "-c2", "-R100", "-T600", "-f-", url]).stdin!.end(LOAD);
  return { ...server, pool, sql, startLoad };
}

describe.skipIf(missing !== "")(`postgresViews under pgbench${missing}`, () => {
  it("shows all outputs at one commit, and goes back only with the database", async () => {
    let primary = connect(await startPostgres(SETTINGS));
    await primary.sql(SCHEMA);
    primary.startLoad();
    const { port } = await startRelay(() => primary.port);
    const loader = ["--conditions=@quorate/source"];
    const deploy = (factor: number) =>
      launch(process.execPath, [
        ...loader,
        join(import.meta.dirname, "run-program.ts"),
        port,
        factor,
      ]);

    let seen = { n: -1, factor: 0 };
    let reads = 0;
    const violations: unknown[] = [];
    const ended = new AbortController();
    onTestFinished(() => ended.abort());
    const read = async () => {
      for (; !ended.signal.aborted; await delay(5)) {
        const rows = await primary.sql(READ).catch(() => undefined);
        if (!rows || (rows.length === 0 && reads === 0)) continue;
        const [row] = rows;
        if (rows.length !== 1 || !row.isEqual || row.n < seen.n || row.factor < seen.factor)
          violations.push({ seen, rows });
        seen = row ?? seen;
        reads++;
      }
    };
    void read();
    const expectProgress = async () => {
      // The second round cannot be satisfied by a rebuild's first commit alone.
      for (let round = 0; round < 2; round++) {
        const [{ n }] = await primary.sql("TABLE counter");
        await expect.poll(() => seen.n, WAIT).toBeGreaterThan(n + 20);
      }
      expect(violations).toEqual([]);
    };
    const signalInTransaction = async (child: ChildProcess, signal: NodeJS.Signals) => {
      const client = await primary.pool.connect();
      await client.query("BEGIN; LOCK shown IN SHARE MODE");
      const blocked = "SELECT FROM pg_locks WHERE relation = 'shown'::regclass AND NOT granted";
      await expect.poll(() => primary.sql(blocked), WAIT).not.toEqual([]);
      child.kill(signal);
      client.release(true);
    };

    const killed = deploy(1);
    await expectProgress();
    await signalInTransaction(killed, "SIGKILL");
    const replaced = deploy(1);
    await expectProgress();

    const paused = deploy(2);
    await expect.poll(() => [replaced.exitCode, seen.factor], WAIT).toEqual([0, 2]);
    await expectProgress();

    await signalInTransaction(paused, "SIGSTOP");
    deploy(3);
    await expectProgress();
    paused.kill("SIGCONT");
    await expect.poll(() => [paused.exitCode, seen.factor], WAIT).toEqual([0, 3]);

    for (const change of ["ADD note text DEFAULT 'x'", "ALTER cents TYPE int USING cents + 7"]) {
      await primary.sql(`${NEXT} ALTER TABLE orders ${change}; ${RECORD}`);
      await expectProgress();
    }

    await primary.process.kill();
    await primary.process.start();
    primary.startLoad();
    await expectProgress();

    for (const isLossy of [true, false]) {
      const standby = connect(
        await startStandbyOf(primary.port, { ...SETTINGS, cluster_name: "standby" }),
      );
      const streaming =
        "SELECT FROM pg_stat_replication WHERE application_name = 'standby' AND state = 'streaming'";
      await expect.poll(() => primary.sql(streaming), WAIT).toHaveLength(1);
      if (isLossy) await standby.disconnect();
      else {
        await primary.sql("ALTER SYSTEM SET synchronous_standby_names = 'standby'");
        await primary.sql("SELECT pg_reload_conf()");
      }
      await expectProgress();
      await primary.process.kill();
      await standby.promote();
      const [promoted] = await standby.sql(READ);
      expect(promoted.n < seen.n).toBe(isLossy);
      [primary, seen] = [standby, promoted];
      primary.startLoad();
      await expectProgress();
    }
    console.log(`${reads} reads during ${seen.n} transactions`);
  }, 300_000);
});
