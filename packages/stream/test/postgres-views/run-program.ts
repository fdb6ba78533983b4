// The program of the drill. Arguments: the server's port, and a factor that changes the query.
import pg from "pg";
import { postgresViews } from "../../src/postgres.ts";
import { fixedDelay } from "../../src/run/restart-strategy.ts";
import type { StreamError } from "../../src/base/stream-error.ts";

const [port, factor] = process.argv.slice(2).map(Number) as [number, number];
const pool = new pg.Pool({ host: "127.0.0.1", port, user: "postgres", database: "postgres" });
pool.on("error", () => {});
const restart = fixedDelay({ delayMs: 200, maxRestarts: Infinity });
const views = postgresViews(pool, {
  name: "drill",
  commitIntervalMs: 10,
  timeoutMs: 3_000,
  restart,
});
const customers = views.table("customers", { id: "int", region: "int?" });
const revenue = views
  .table("orders", { customer: "int", cents: "int" })
  .join(customers, { customer: "id" }, ({ cents }, { region }) => ({
    region,
    cents: cents * factor,
  }))
  .groupBy(["region"], (group) => ({ total: group.sum("cents"), least: group.min("cents") }));
views.keep("revenue", revenue, { key: ["region"] });
const shown = views.table("counter", { n: "int" }).select(({ n }) => ({ n, factor }));
views.keep("shown", shown, { key: [] });
await views.run().done.catch((error: StreamError) => {
  if (error.code !== "fenced") throw error;
});
await pool.end();
