// Keeps revenue by region with the built package, and replies to each message with its usage.
import { createPipeline, runPipeline } from "@quorate/stream";
import {
  postgresChanges,
  postgresCheckpoints,
  postgresSink,
  postgresViews,
} from "@quorate/stream/postgres";
import pg from "pg";

const ADD = `INSERT INTO revenue
  SELECT region, sum(cents) FROM json_populate_recordset(null::revenue, $1) GROUP BY region
  ON CONFLICT (region) DO UPDATE SET cents = revenue.cents + excluded.cents`;
const [engine, connectionString] = process.argv.slice(2);
const pool = new pg.Pool({ connectionString });

function startViews() {
  const views = postgresViews(pool, { name: "revenue" });
  const customers = views.table("customers", { id: "int", region: "text" });
  const revenue = views
    .table("orders", { customer: "int", cents: "int" })
    .join(customers, { customer: "id" }, (order, { region }) => ({ ...order, region }))
    .groupBy(["region"], (group) => ({ cents: group.sum("cents") }));
  views.keep("revenue", revenue, { key: ["region"] });
  return views.run();
}

function startPipeline() {
  const pipeline = createPipeline();
  const source = postgresChanges(pool, { slot: "revenue", tables: ["customers", "orders"] });
  const changes = pipeline.from(source).named("changes");
  const rows = {
    idOf: ({ row }) => row.id,
    isDeleted: ({ op }) => op === "delete",
    isTruncated: ({ op }) => op === "truncate",
  };
  changes
    .filter((change) => change.table === "orders")
    .keyBy(({ row }) => row.customer)
    .tableJoin(
      changes.filter((change) => change.table === "customers").keyBy(({ row }) => row.id),
      (order, customer) => ({ region: customer.row.region, cents: order.row.cents }),
      { left: rows, right: rows },
    )
    .named("join")
    .flatMap(({ before, after }) => [before && { ...before, cents: -before.cents }, after])
    .filter((amount) => amount !== undefined)
    .to(
      postgresSink(pool, { write: (db, all) => db.query(ADD, [JSON.stringify(all)]) }),
      "revenue",
    );

  const checkpoints = postgresCheckpoints(pool, { name: "revenue" });
  return runPipeline(pipeline, { checkpoints, checkpointIntervalMs: 1_000 });
}

function liveHeap() {
  globalThis.gc();
  return process.memoryUsage().heapUsed;
}

const emptyHeap = liveHeap();
const run = engine === "views" ? startViews() : startPipeline();
let previous;
process.on("disconnect", () => process.exit());
process.on("message", () => {
  const { user, system } = process.cpuUsage(previous);
  process.send({
    cpuSeconds: (user + system) / 1e6,
    peakRssBytes: process.resourceUsage().maxRSS * 1024,
    heapBytes: liveHeap() - emptyHeap,
    stateBytes: engine === "views" ? run.metrics().stateBytes : 0,
  });
  previous = process.cpuUsage();
});
await run.done;
