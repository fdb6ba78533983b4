import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { startPostgres } from "@quorate/servers";
import pg from "pg";
import { keepTotal } from "./program.mjs";

const server = await startPostgres({ wal_level: "logical" });
const url = `postgres://postgres@127.0.0.1:${server.port}/postgres`;
const pool = new pg.Pool({ connectionString: url }).on("error", () => {});
try {
  await pool.query(`CREATE TABLE t (v int NOT NULL); ALTER TABLE t REPLICA IDENTITY FULL;
    INSERT INTO t VALUES (1), (2); CREATE TABLE total (v int)`);
  await keepTotal(pool, "totals");
  const sql = execFileSync("pg_dump", ["--inserts", "--no-owner", url], { encoding: "utf8" });
  writeFileSync("views.sql", sql.replaceAll(/^(--|\\(un)?restrict ).*\n/gm, ""));
} finally {
  await pool.end();
  await server.stop();
}
