import { createPipeline, runPipeline } from "@quorate/stream";
import { postgresChanges, postgresCheckpoints, postgresSink } from "@quorate/stream/postgres";
import pg from "pg";
import { ready, record } from "./drill.mjs";

const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL });
pool.on("error", console.error);
const ADD = "INSERT INTO history (id) SELECT unnest($1::text[])";

const pipeline = createPipeline();
pipeline
  .from(postgresChanges(pool, { slot: "history", tables: ["orders"] }))
  .named("changes")
  .map(({ row }) => (record("started", row.id), row.id))
  .to(postgresSink(pool, { write: (db, all) => db.query(ADD, [all]) }), "history");

const checkpoints = postgresCheckpoints(pool, { name: "history" });
const run = runPipeline(pipeline, { checkpoints, checkpointIntervalMs: 200 });
ready();

process.once("SIGTERM", () => void run.stop());
try {
  await run.done;
} catch (error) {
  if (error.code !== "fenced") throw error;
} finally {
  await pool.end();
}
