// Decisions, sagas, actions, undo records and XA transactions.
import { execFileSync } from "node:child_process";
import { writeFile } from "node:fs/promises";
import { startMariadb } from "@quorate/servers";
import { mysql, mysqlDecisions, mysqlUndo } from "@quorate/transactions";
import mysql2 from "mysql2/promise";
import { insertOrder, writeSqlWork } from "../sql-work.mjs";
import { WRITTEN_AT } from "../writing.mjs";

const server = await startMariadb({ "plugin-load-add": "metadata_lock_info", "character-set-server": "utf8mb4" });
try {
  const pool = mysql2.createPool({ host: "127.0.0.1", port: server.port, user: "root", database: "test" });
  pool.pool.on("connection", (connection) => connection.query(`set timestamp = ${Date.parse(WRITTEN_AT) / 1_000}`));
  await writeSqlWork(pool, mysqlDecisions(pool), mysql, mysqlUndo(pool));
  const args = ["--no-defaults", "-h", "127.0.0.1", "-P", String(server.port), "-u", "root"];
  const options = ["--routines", "--hex-blob", "--skip-comments", "--skip-lock-tables", "--skip-add-locks", "--skip-extended-insert"];
  const sql = execFileSync("mariadb-dump", [...args, ...options, "test"], { encoding: "utf8" });
  const [prepared] = await pool.query("xa recover format = 'SQL'");
  const xa = prepared.map(({ data }) => {
    const xid = String(data);
    const text = xid.startsWith("X'") ? Buffer.from(xid.split("'")[1], "hex").toString() : xid;
    return `XA START ${xid}; ${insertOrder(/shop\/(\w+)/.exec(text)[1])}; XA END ${xid}; XA PREPARE ${xid};\nconnect\n`;
  });
  const note = "-- A dump omits prepared transactions. These have the ids that the release gave them.\n";
  await writeFile("transactions.sql", sql + note + xa.join(""));
} finally {
  await server.stop();
}
process.exit();
