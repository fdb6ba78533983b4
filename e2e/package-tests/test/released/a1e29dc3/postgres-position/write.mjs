import { mkdirSync, writeFileSync } from "node:fs";
import { startPostgres } from "@quorate/servers";
import pg from "pg";
import { CREATE, INSERT, readUntil } from "./program.mjs";

const server = await startPostgres({ wal_level: "logical" });
const url = `postgres://postgres@127.0.0.1:${server.port}/postgres`;
const pool = new pg.Pool({ connectionString: url }).on("error", () => {});
try {
  await pool.query(CREATE);
  const start = await readUntil(pool, undefined, (batch) => batch.position);
  await pool.query(INSERT);
  const { position, records } = await readUntil(pool, start.position, (batch) => batch.records[0]);
  mkdirSync("stored");
  writeFileSync("stored/position.sql", CREATE);
  writeFileSync("stored/read.json", JSON.stringify({ position, lastId: records.at(-1).row.id }));
} finally {
  await pool.end();
  await server.stop();
}
