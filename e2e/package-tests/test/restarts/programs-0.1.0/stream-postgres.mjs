import { createPipeline, runPipeline } from "@quorate/stream";
import { postgresChanges, postgresCheckpoints, postgresSink } from "@quorate/stream/postgres";
import pg from "pg";
import { ready, record } from "../programs/drill.mjs";
import { watchTakeover } from "../programs/takeover.mjs";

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
const { takeover } = await watchTakeover(pool);
const run = runPipeline(pipeline, { checkpoints, checkpointIntervalMs: 200 });
void takeover.then(ready);

process.once("SIGTERM", () => void run.stop());
await run.done.finally(() => pool.end());
