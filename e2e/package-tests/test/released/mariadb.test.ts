/** @module-tag long */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { noMariadb, type StartedServer, startMariadb } from "@quorate/servers";
import { mysql, mysqlDecisions, mysqlUndo } from "@quorate/transactions";
import mysql2 from "mysql2/promise";
import { afterAll, beforeAll, beforeEach, describe, it } from "vitest";
import { run } from "../../src/command.ts";
import { expectSagasToResume } from "./interrupted-work.ts";
import { releases } from "./releases.ts";
import { expectSqlRecovery, hold } from "./sql-work.ts";

describe.each(releases("mariadb"))("a MariaDB database written by $release", ({ folder }) => {
  let server: StartedServer;
  let pool: mysql2.Pool;

  beforeAll(async () => {
    if (noMariadb) return;
    server = await startMariadb({
      "plugin-load-add": "metadata_lock_info",
      "character-set-server": "utf8mb4",
    });
    const { port } = server;
    const args = ["--no-defaults", "-h", "127.0.0.1", "-P", String(port), "-u", "root", "test"];
    const input = await readFile(join(folder, "transactions.sql"), "utf8");
    const loaded = await run("mariadb", args, { cwd: folder, timeoutMs: 60_000, input });
    if (loaded.exitCode !== 0) throw new Error(loaded.report);
    pool = mysql2.createPool({ host: "127.0.0.1", port, user: "root", database: "test" });
  });

  beforeEach(({ skip }) => skip(noMariadb !== undefined, noMariadb));

  afterAll(async () => {
    await pool?.end();
    await server?.stop();
  });

  it("XA transactions, actions and undo records follow their decision", async () => {
    await expectSqlRecovery({
      decisions: mysqlDecisions(pool),
      participants: { direct: mysql(pool, { hold }), undo: mysqlUndo(pool) },
      query: async (sql) => (await pool.query(sql))[0],
      lockedCode: "ER_LOCK_WAIT_TIMEOUT",
    });
  });

  it("sagas resume at the step that was interrupted", async () => {
    await expectSagasToResume(mysqlDecisions(pool));
  });
});
