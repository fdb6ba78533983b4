import { execFileSync } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { startPostgres } from "@quorate/servers";
import { createTransactions, OUTBOX_TABLE, postgresDecisions, postgresOutbox } from "@quorate/transactions";
import pg from "pg";

const server = await startPostgres();
const url = `postgres://postgres@127.0.0.1:${server.port}/postgres`;
const pool = new pg.Pool({ connectionString: url }).on("error", () => {});
try {
  await pool.query(OUTBOX_TABLE);
  const outbox = postgresOutbox(pool, { deliver: async () => {} });
  for (const dish of ["Käse", "soup"]) await outbox.put(pool, "ordered", { dish });
  await pool.query("update quorate_outbox set nonce = null where id = 1");

  const tx = createTransactions({ name: "shop", decisions: postgresDecisions(pool), participants: {} });
  const run = () => Promise.reject(Object.assign(new Error("none left"), { code: "sold-out" }));
  const order = tx.saga("order", (steps) => steps.step("reserve", { run }));
  await tx.start();
  await order.run("o1");
  await tx.stop();

  const sql = execFileSync("pg_dump", ["--inserts", "--no-owner", url], { encoding: "utf8" });
  mkdirSync("stored");
  writeFileSync("stored/work.sql", sql.replaceAll(/^(--|\\(un)?restrict ).*\n/gm, ""));
  writeFileSync("stored/messages.json", JSON.stringify(await outbox.pending()));
} finally {
  await pool.end();
  await server.stop();
}
