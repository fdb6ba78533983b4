// Inserts into the pipeline's input, and reports each row of its committed output.
import { setTimeout as sleep } from "node:timers/promises";
import pg from "pg";
import { load, ready, record } from "./drill.mjs";

const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL });
await pool.query(`CREATE TABLE orders (id text PRIMARY KEY);
  ALTER TABLE orders REPLICA IDENTITY FULL;
  CREATE TABLE history (id text)`);
load([({ id }) => pool.query("INSERT INTO orders VALUES ($1)", [id])], { success: "submitted" });
ready();

for (;;) {
  const { rows } = await pool.query("DELETE FROM history RETURNING id");
  for (const { id } of rows) record("done", id);
  await sleep(10);
}
