import assert from "node:assert/strict";
import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { firstOrders } from "@quorate/food-ordering/load/internal";
import { type StartedServer, startPostgres, startServer, startStandbyOf } from "@quorate/servers";
import { Client } from "pg";

/** The data fits in memory, and the size of the log forces no checkpoint. Commits stay durable. */
const SETTINGS = { shared_buffers: "512MB", max_wal_size: "4GB", jit: "off" };
const STANDBYS = 2;
/** Same as the checkpoint interval of the demo's live counts. */
const COUNT_INTERVAL_MS = 1_000;
const POLL_INTERVAL_MS = 25;

const SCHEMA = `
  CREATE TABLE orders (
    id uuid PRIMARY KEY, merchant text, district text, placed_at timestamptz, total_cents bigint,
    body jsonb, inserted_by xid8 DEFAULT pg_current_xact_id()
  );
  CREATE INDEX ON orders (merchant, id);
  CREATE INDEX ON orders (inserted_by);
  CREATE TABLE totals (district text PRIMARY KEY, orders bigint, cents bigint);
  CREATE TABLE minutes (
    minute timestamptz, district text, orders bigint, cents bigint, PRIMARY KEY (minute, district)
  );
  CREATE TABLE dishes (minute timestamptz, dish text, quantity bigint, PRIMARY KEY (minute, dish));
  CREATE TABLE counted AS SELECT '0'::xid8 AS below`;

/**
 * Adds each order to the counts exactly once. All transactions below the snapshot's `xmin` have
 * finished, so none can add an order behind the cursor. Counting within the inserts would make them
 * wait for each other's row locks.
 */
const COUNT = `
  WITH fresh AS (
    SELECT date_trunc('minute', placed_at) AS minute, district, total_cents, body->'items' AS items
    FROM orders
    WHERE inserted_by >= (TABLE counted)
      AND inserted_by < (SELECT pg_snapshot_xmin(pg_current_snapshot()))
  ), sales AS (
    SELECT minute, district, count(*) AS orders, sum(total_cents) AS cents FROM fresh GROUP BY 1, 2
  ), by_minute AS (
    INSERT INTO minutes AS t TABLE sales ON CONFLICT (minute, district)
    DO UPDATE SET orders = t.orders + excluded.orders, cents = t.cents + excluded.cents
  ), by_district AS (
    INSERT INTO totals AS t SELECT district, sum(orders), sum(cents) FROM sales GROUP BY 1
    ON CONFLICT (district)
    DO UPDATE SET orders = t.orders + excluded.orders, cents = t.cents + excluded.cents
  ), by_dish AS (
    INSERT INTO dishes AS t
    SELECT minute, item->>'dish', sum((item->'quantity')::int)
    FROM fresh, jsonb_array_elements(items) AS item GROUP BY 1, 2
    ON CONFLICT (minute, dish) DO UPDATE SET quantity = t.quantity + excluded.quantity
  )
  UPDATE counted SET below = pg_snapshot_xmin(pg_current_snapshot())`;
const TOP_DISHES = `
  SELECT dish, sum(quantity) FROM dishes WHERE minute > now() - interval '5 minutes'
  GROUP BY 1 ORDER BY 2 DESC, 1 LIMIT 5`;

/**
 * Runs `load` against a conventional system that does the demo's work: nginx as the gateway, a
 * service that validates orders, live counts, and a commit on two of three PostgreSQL servers.
 *
 * @param orders The number of orders that `load` places.
 * @throws if the system accepts an invalid order, or has not counted each order once.
 */
export async function withEqualPeer<R>(
  orders: number,
  load: (url: string) => Promise<R>,
): Promise<R> {
  await using stack = new AsyncDisposableStack();
  const stop = (server: StartedServer): Promise<void> => server.stop();
  const { port } = stack.adopt(await startPostgres(SETTINGS), stop);
  for (let at = 0; at < STANDBYS; at++) stack.adopt(await startStandbyOf(port, SETTINGS), stop);
  const client = new Client({ host: "127.0.0.1", port, user: "postgres" });
  await client.connect();
  stack.defer(() => client.end());
  await requireQuorum(client);
  await client.query(SCHEMA);

  const service = await startService(stack, "equal-peer-service.ts", [`${port}`]);

  const loading = load(await startGateway(stack, [service.port]));
  await countDuring(loading, () => updateCounts(client));
  // Another transaction, such as an automatic ANALYZE, can hold the cursor back.
  const uncounted = "SELECT FROM orders WHERE inserted_by >= (TABLE counted) LIMIT 1";
  while ((await client.query(uncounted)).rowCount) await updateCounts(client);
  const { rows } = await client.query("SELECT sum(orders)::int AS orders FROM totals");
  const result = await loading;
  assert.deepEqual(rows, [{ orders }], "the live counts must include each order once");
  return result;
}

/** Makes each commit wait for either standby, and resolves when both are streaming. */
async function requireQuorum(client: Client): Promise<void> {
  await client.query("ALTER SYSTEM SET synchronous_standby_names = 'ANY 1 (*)'");
  await client.query("SELECT pg_reload_conf()");
  const standbys = "SELECT FROM pg_stat_replication WHERE sync_state = 'quorum'";
  while ((await client.query(standbys)).rowCount !== STANDBYS) await setTimeout(POLL_INTERVAL_MS);
}

async function requireValidation(url: string): Promise<void> {
  const response = await fetch(`${url}/orders`, {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: JSON.stringify({ ...firstOrders("invalid", 1)[0], items: [] }),
  });
  assert.equal(response.status, 400, await response.text());
}

/** Calls `count` at the interval of the live counts, until `work` has settled. */
export async function countDuring(
  work: Promise<unknown>,
  count: () => Promise<unknown>,
): Promise<void> {
  const settled = Promise.allSettled([work]).then(() => true);
  while (!(await Promise.race([settled, setTimeout(COUNT_INTERVAL_MS, false)]))) await count();
}

async function updateCounts(client: Client): Promise<void> {
  await client.query(COUNT);
  await client.query(TOP_DISHES);
}

/** Starts a program that calls `serveValidatedOrders`, and stops it with `stack`. */
export async function startService(
  stack: AsyncDisposableStack,
  program: string,
  args: readonly string[],
): Promise<{ readonly child: ChildProcess; readonly port: number }> {
  const child = fork(join(import.meta.dirname, program), args);
  const exit = once(child, "exit");
  stack.defer(async () => {
    if (child.connected) child.disconnect();
    await exit;
  });
  const [port] = (await once(child, "message")) as [number];
  return { child, port };
}

/**
 * Starts nginx with one worker, persistent connections and no access log, and returns its URL.
 *
 * @throws if the services accept an invalid order.
 */
export async function startGateway(
  stack: AsyncDisposableStack,
  servicePorts: readonly number[],
): Promise<string> {
  const servers = servicePorts.map((port) => `server 127.0.0.1:${port};`).join(" ");
  const gateway = await startServer("nginx", async (directory, port) => {
    const file = join(directory, "nginx.conf");
    const temporaryPaths = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map(
      (name) => `${name}_temp_path ${directory}/${name};`,
    );
    await writeFile(
      file,
      `daemon off; master_process off; pid ${directory}/pid; error_log stderr crit;
      events { worker_connections 1024; }
      http {
        access_log off; keepalive_requests 10000000; ${temporaryPaths.join(" ")}
        upstream orders { ${servers} keepalive 128; keepalive_requests 10000000; }
        server {
          listen 127.0.0.1:${port};
          location / { proxy_pass http://orders; proxy_http_version 1.1; proxy_set_header Connection ""; }
        }
      }`,
    );
    const responds = (): Promise<boolean> => fetch(`http://127.0.0.1:${port}`).then(() => true);
    return { command: ["nginx", "-c", file, "-p", directory], ready: { answers: responds } };
  });
  stack.defer(() => gateway.stop());
  const url = `http://127.0.0.1:${gateway.port}`;
  await requireValidation(url);
  return url;
}
