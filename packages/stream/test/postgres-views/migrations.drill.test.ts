// The same releases run on two servers, of which one has views. The waits are only printed.
import { spawn } from "node:child_process";
import { setTimeout as delay } from "node:timers/promises";
import { startPostgres } from "@quorate/servers";
import pg from "pg";
import { describe, expect, it, onTestFinished } from "vitest";
import { postgresViews, type ViewsRun } from "../../src/postgres.ts";
import { missing } from "../connectors/postgres/server.ts";

const PRODUCTS = 20_000;
/** Enough for a rebuild, but not for the old and the new row of every product. */
const MAX_STATE_BYTES = 7_000_000;
/** Longer than `deadlock_timeout`, so whoever waits meanwhile has already looked for a deadlock. */
const WORK_MS = 1_200;
const WORK = `SELECT pg_sleep(${WORK_MS / 1_000})`;
/** A migration tool's pause, in which a rebuild gets as far as reading rows. */
const PAUSE = "SELECT pg_sleep(1)";
/** A pause that ends while a rebuild reads rows, whatever its backoff. Without views, it is empty. */
const UNTIL_READING = `DO $$ BEGIN
  WHILE EXISTS (TABLE pg_publication) AND clock_timestamp() < now() + '60 s' AND NOT EXISTS (
    SELECT FROM pg_locks JOIN pg_replication_slots ON active_pid = pid
    WHERE relation = 'products'::regclass AND granted)
  LOOP PERFORM pg_sleep(0.1); END LOOP;
END $$`;

const partition = (at: number): string => `
  CREATE TABLE orders_${at} PARTITION OF orders FOR VALUES FROM (${at * 1e6}) TO (${(at + 1) * 1e6});
  ALTER TABLE orders_${at} REPLICA IDENTITY FULL`;
const SCHEMA = `CREATE TYPE status AS ENUM ('open', 'paid');
  CREATE TABLE customers (id int PRIMARY KEY, region int);
  CREATE TABLE orders (id serial PRIMARY KEY, customer int NOT NULL, status status NOT NULL,
    cents int NOT NULL) PARTITION BY RANGE (id); ${partition(0)};
  CREATE TABLE products (id int PRIMARY KEY, price int NOT NULL);
  ALTER TABLE customers REPLICA IDENTITY FULL; ALTER TABLE orders REPLICA IDENTITY FULL;
  ALTER TABLE products REPLICA IDENTITY FULL;
  INSERT INTO customers SELECT n, n % 9 FROM generate_series(0, 49) n;
  INSERT INTO orders (customer, status, cents) SELECT n % 50, 'paid', n FROM generate_series(1, 5000) n;
  INSERT INTO products SELECT n, n FROM generate_series(1, ${PRODUCTS}) n;
  CREATE TABLE revenue (region int, status text, cents bigint, UNIQUE NULLS NOT DISTINCT (region, status));
  CREATE TABLE prices (id int PRIMARY KEY, price bigint);
  CREATE TABLE waits (ms float8)`;
const QUERIES = {
  "SELECT region, status, cents FROM revenue": `SELECT region, status::text, sum(cents)
    FROM orders JOIN customers c ON c.id = customer GROUP BY 1, 2`,
  "SELECT id, price FROM prices": "SELECT id, price FROM products",
};
/** Each transaction locks one of the tables, so it cannot deadlock with a migration by itself. */
const LOAD = [
  "INSERT INTO orders (customer, status, cents) VALUES (:id % 50, 'open', :id)",
  "UPDATE products SET price = price + 1 WHERE id = :id",
  "UPDATE customers SET region = nullif(:id % 9, 0) WHERE id = :id % 50",
].map(
  (write) =>
    `${write} \\; INSERT INTO waits VALUES (extract(epoch FROM clock_timestamp() - now()) * 1000);`,
);

function alterBoth(first: string, second: string, times: number): string[] {
  return Array.from({ length: times }, (_, at) => {
    const change = `ADD ${first}_first_${at} text`;
    return `ALTER TABLE ${first} ${change}; ${WORK}; ALTER TABLE ${second} ${change}`;
  });
}

/** A release starts while the views are live. Each of its steps is one transaction. */
const RELEASES: Readonly<Record<string, readonly string[]>> = {
  "enum label, then orders and customers": [
    "ALTER TYPE status ADD VALUE 'refunded'",
    ...alterBoth("orders", "customers", 4),
    "UPDATE orders SET status = 'refunded' WHERE id = 1",
  ],
  "column type, then customers and orders": [
    "ALTER TABLE orders ALTER cents TYPE bigint USING cents + 7",
    ...alterBoth("customers", "orders", 4),
  ],
  "default, partition and columns": [
    "ALTER TABLE orders ALTER status SET DEFAULT 'open'",
    PAUSE,
    "ALTER TABLE products ADD note text DEFAULT 'none'",
    partition(1),
    "SELECT setval('orders_id_seq', 1000000)",
    PAUSE,
    "ALTER TABLE orders ADD note text",
  ],
  "column type, then a column and indexes": [
    "ALTER TABLE products ALTER price TYPE bigint USING price * 2",
    UNTIL_READING,
    "ALTER TABLE products ADD label text",
    PAUSE,
    "CREATE INDEX CONCURRENTLY ON products (price)",
    "CREATE INDEX CONCURRENTLY ON prices (price)",
  ],
  "column type, then a detached partition": [
    "ALTER TABLE products ALTER price TYPE bigint USING price * 2",
    UNTIL_READING,
    "ALTER TABLE orders DETACH PARTITION orders_0 CONCURRENTLY",
  ],
  "revenue and prices": alterBoth("revenue", "prices", 1),
  "prices and revenue": alterBoth("prices", "revenue", 1),
  "an output's default and column type": [
    "ALTER TABLE revenue ALTER cents SET DEFAULT 0",
    "ALTER TABLE prices ALTER price TYPE numeric",
  ],
  "bulk update": ["UPDATE products SET price = price + 5"],
};

function startViews(pool: pg.Pool): ViewsRun {
  const views = postgresViews(pool, { name: "drill", maxStateBytes: MAX_STATE_BYTES });
  const customers = views.table("customers", { id: "int", region: "int?" });
  const revenue = views
    .table("orders", { customer: "int", status: "text", cents: "bigint" })
    .groupBy(["customer", "status"], (group) => ({ cents: group.sum("cents") }))
    .join(customers, { customer: "id" }, (sums, { region }) => ({ ...sums, region }))
    .groupBy(["region", "status"], (group) => ({ cents: group.sum("cents") }));
  views.keep("revenue", revenue, { key: ["region", "status"] });
  const never = new Int32Array(new SharedArrayBuffer(4));
  const prices = views.table("products", { id: "int", price: "bigint" }).select((product) => {
    // A rebuild takes over 4 s, as with large tables, but leaves the cores to the servers.
    if (product.id % 5 === 0) Atomics.wait(never, 0, 0, 1);
    return product;
  });
  views.keep("prices", prices, { key: ["id"] });
  return views.run();
}

async function release(hasViews: boolean) {
  const server = await startPostgres({ wal_level: "logical", fsync: "off", jit: "off" });
  onTestFinished(() => server.stop());
  const url = `postgres://postgres@127.0.0.1:${server.port}/postgres`;
  const pool = new pg.Pool({ connectionString: url }).on("error", () => {});
  onTestFinished(() => pool.end());
  await pool.query(SCHEMA);

  const failures: string[] = [];
  const run = hasViews ? startViews(pool) : undefined;
  onTestFinished(() => run?.[Symbol.asyncDispose]());
  run?.done.catch((error: Error) => failures.push(`the run ended: ${error.message}`));
  const caughtUp = async () => run?.caughtUp().catch(() => {});
  await caughtUp();

  const options = ["-n", "-c3", "-R30", "-T900", "--verbose-errors", "-f-", url];
  const pgbench = spawn("pgbench", options, { stdio: ["pipe", "ignore", "pipe"] });
  onTestFinished(() => void pgbench.kill("SIGKILL"));
  pgbench.stdin.end([`\\set id random(1, ${PRODUCTS})`, ...LOAD].join("\n"));
  pgbench.stderr.on("data", (text) => failures.push(`the application: ${text}`));
  const takeWaits = `WITH taken AS (DELETE FROM waits RETURNING ms) SELECT max(ms)::int AS ms FROM taken`;

  const waits: Record<string, { application: number; migration: number }> = {};
  for (const [name, steps] of Object.entries(RELEASES)) {
    let migration = 0;
    for (const step of steps) {
      const startMs = performance.now() + (step.includes(WORK) ? WORK_MS : 0);
      await pool.query(step).catch((error: Error) => failures.push(`${step}: ${error.message}`));
      if (step !== PAUSE && step !== UNTIL_READING)
        migration = Math.max(migration, Math.round(performance.now() - startMs));
    }
    await caughtUp();
    // The application must have resumed, and its transactions that waited must have been counted.
    const count = async () => (await pool.query("SELECT FROM waits")).rows.length;
    const wanted = (await count()) + 30;
    while (pgbench.exitCode === null && (await count()) < wanted) await delay(50);
    waits[name] = { application: (await pool.query(takeWaits)).rows[0].ms, migration };
  }
  expect(pgbench.exitCode, failures.join("\n")).toBeNull();
  pgbench.kill("SIGKILL");
  const sessions = "SELECT FROM pg_stat_activity WHERE application_name = 'pgbench'";
  await expect.poll(async () => (await pool.query(sessions)).rows, { timeout: 60_000 }).toEqual([]);
  await caughtUp();

  for (const [output, query] of hasViews ? Object.entries(QUERIES) : []) {
    const { rows } = await pool.query(
      `(${output} EXCEPT ALL ${query}) UNION ALL (${query} EXCEPT ALL ${output})`,
    );
    if (rows.length > 0) failures.push(`${output} differs from SQL in ${rows.length} rows`);
  }
  const [{ server_version: version }] = (await pool.query("SHOW server_version")).rows;
  return { failures, waits, version, rebuilds: run?.metrics().rebuilds };
}

describe.skipIf(missing !== "")(`migrations under pgbench${missing}`, () => {
  it("fails no migration or transaction, and keeps the views running and equal to SQL", async () => {
    const [without, withViews] = await Promise.all([release(false), release(true)]);
    const lines = Object.entries(withViews.waits).map(([name, { application, migration }]) => {
      const alone = without.waits[name]!;
      return `${name}: application ${application} (${alone.application}), migration ${migration} (${alone.migration})`;
    });
    const title = `PostgreSQL ${withViews.version}, ${withViews.rebuilds} rebuilds. Longest waits in ms, with views (and without):`;
    console.log([title, ...lines].join("\n"));
    expect(without.failures).toEqual([]);
    expect(withViews.failures).toEqual([]);
    expect(withViews.rebuilds).toBeGreaterThan(0);
  }, 600_000);
});
