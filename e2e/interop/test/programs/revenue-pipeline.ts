// Revenue by region with `tableJoin`. Users run this program, so it must keep working unchanged.
import { createPipeline, runPipeline } from "@quorate/stream";
import { postgresChanges, postgresCheckpoints, postgresSink } from "@quorate/stream/postgres";
import pg from "pg";

interface Tables {
  customers: { id: number; region: string };
  orders: { id: number; customer: number; cents: number };
}
const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL });
pool.on("error", (error) => console.error(error.message));

const pipeline = createPipeline();
const source = postgresChanges<Tables>(pool, { slot: "revenue", tables: ["customers", "orders"] });
const changes = pipeline.from(source).named("changes");
const rows = {
  idOf: ({ row }: { row?: { id: number } | undefined }) => row!.id,
  isDeleted: ({ op }: { op: string }) => op === "delete",
  isTruncated: ({ op }: { op: string }) => op === "truncate",
};
const ADD = `INSERT INTO revenue
  SELECT region, sum(cents) FROM json_populate_recordset(null::revenue, $1) GROUP BY region
  ON CONFLICT (region) DO UPDATE SET cents = revenue.cents + excluded.cents`;

changes
  .filter((change) => change.table === "orders")
  .keyBy(({ row }) => row!.customer)
  .tableJoin(
    changes.filter((change) => change.table === "customers").keyBy(({ row }) => row!.id),
    (order, customer) => ({ region: customer.row!.region, cents: order.row!.cents }),
    { left: rows, right: rows },
  )
  .named("join")
  .flatMap(({ before, after }) => [before && { ...before, cents: -before.cents }, after])
  .filter((amount) => amount !== undefined)
  .to(postgresSink(pool, { write: (db, all) => db.query(ADD, [JSON.stringify(all)]) }), "revenue");

const checkpoints = postgresCheckpoints(pool, { name: "revenue" });
const run = runPipeline(pipeline, { checkpoints, checkpointIntervalMs: 1_000 });
process.once("SIGTERM", () => void run.stop());
try {
  await run.done;
} finally {
  await pool.end();
}
