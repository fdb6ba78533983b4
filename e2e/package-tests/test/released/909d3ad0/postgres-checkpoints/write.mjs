import { execFileSync } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { startPostgres } from "@quorate/servers";
import pg from "pg";
import { countWords } from "./program.mjs";

const server = await startPostgres();
const url = `postgres://postgres@127.0.0.1:${server.port}/postgres`;
const pool = new pg.Pool({ connectionString: url }).on("error", () => {});
try {
  for (const count of [2, 3, 5]) await countWords(pool, count, () => {});
  const sql = execFileSync("pg_dump", ["--inserts", "--no-owner", url], { encoding: "utf8" });
  mkdirSync("stored");
  writeFileSync("stored/checkpoints.sql", sql.replaceAll(/^(--|\\(un)?restrict ).*\n/gm, ""));
} finally {
  await pool.end();
  await server.stop();
}
