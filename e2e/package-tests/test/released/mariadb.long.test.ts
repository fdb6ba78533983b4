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
import { expectTypedSagasToResume, expectTypedSqlRecovery } from "./typed-work.ts";

let pool: mysql2.Pool;

/** Points `pool` at a new server with the contents of a dump, for the tests of the current suite. */
function useDump(folder: string, file: string): void {
  let server: StartedServer;

  beforeAll(async () => {
    if (noMariadb) return;
    server = await startMariadb({
      "plugin-load-add": "metadata_lock_info",
      "character-set-server": "utf8mb4",
    });
    const { port } = server;
    const args = ["--no-defaults", "-h", "127.0.0.1", "-P", String(port), "-u", "root", "test"];
    const input = await readFile(join(folder, file), "utf8");
    const loaded = await run("mariadb", args, { cwd: folder, timeoutMs: 60_000, input });
    if (loaded.exitCode !== 0) throw new Error(loaded.report);
    pool = mysql2.createPool({ host: "127.0.0.1", port, user: "root", database: "test" });
  });

  beforeEach(({ skip }) => skip(noMariadb !== undefined, noMariadb));

  afterAll(async () => {
    await pool?.end();
    await server?.stop();
  });
}

describe.each(releases("mariadb"))("a MariaDB database written by $release", ({ folder }) => {
  useDump(folder, "transactions.sql");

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

describe.each(releases("typed-work"))("typed values in MariaDB from $release", ({ folder }) => {
  useDump(folder, "mariadb.sql");

  it("recovery restores the exact rows and the exact inputs of actions", async () => {
    await expectTypedSqlRecovery({
      decisions: mysqlDecisions(pool),
      direct: (actions) => mysql(pool, actions),
      undo: mysqlUndo(pool),
      query: async (sql) => (await pool.query(sql))[0],
      lockedCode: "ER_LOCK_WAIT_TIMEOUT",
      data: { sql: "hex(data)", restored: "00FF" },
    });
  });

  it("sagas resume with their recorded steps and exact values", async () => {
    await expectTypedSagasToResume(mysqlDecisions(pool));
  });
});
