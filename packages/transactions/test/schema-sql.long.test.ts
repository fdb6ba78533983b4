import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { noMariadb, noPostgres, startMariadb, startPostgres } from "@quorate/servers";
import mysql2 from "mysql2/promise";
import pg from "pg";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import {
  type Database,
  type SchemaFlags,
  schemaScript,
  schemaStatements,
} from "../src/command-line/schema-sql.ts";
import {
  createTransactions,
  type Decisions,
  mysql,
  mysqlDecisions,
  mysqlUndo,
  type Participant,
  postgres,
  postgresDecisions,
  postgresOutbox,
  postgresUndo,
} from "../src/index.ts";

const SOON = { timeout: 60_000, interval: 20 };
const ITEMS = "create table items (id int primary key, n int); insert into items values (1, 0);";
const nothing = async () => {};
const actions = { hold: { try: nothing, confirm: nothing, cancel: nothing } };

const script = async (database: Database, flags: SchemaFlags) =>
  schemaScript(database, await schemaStatements(database, flags));

interface Parts {
  readonly decisions: Decisions;
  readonly withActions: Participant<{ try(name: "hold", input: never): Promise<unknown> }>;
  readonly undo: Participant<{ query(sql: string): Promise<unknown> }> & {
    guard(table: string): Promise<void>;
  };
}

/** Commits an action and an increment of `n`, and then undoes a second increment. */
async function useEveryPart({ decisions, withActions, undo }: Parts): Promise<void> {
  await undo.guard("items");
  await using tx = createTransactions({
    name: "shop",
    decisions,
    participants: { withActions, undo },
  });
  await tx.start();
  const outcome = await tx.run(async (t) => {
    await t.withActions.try("hold", {} as never);
    await t.undo.query("update items set n = n + 1");
  });
  expect(outcome).toMatchObject({ kind: "committed" });
  const name = "quorate/other/1/undo";
  const branch = await undo.begin(name);
  await undo.handle((work) => work(branch)).query("update items set n = n + 1");
  await branch.prepare();
  await undo.finish(name, "abort");
  expect(await tx.inDoubt()).toEqual([]);
}

describe("the printed schema", () => {
  it.skipIf(noPostgres)("lets a PostgreSQL role without DDL rights use every part", async () => {
    const server = await startPostgres();
    onTestFinished(() => server.stop());
    const sql = await script("postgres", { guard: ["items"], grant: "my app" });
    const role = `create role "my app" login; revoke create on schema public from public;
      grant select, insert, update, delete on items to "my app";`;
    const url = `postgres://postgres@127.0.0.1:${server.port}`;
    // Applied twice, as after an upgrade.
    const input = [ITEMS, role, sql, sql].join("\n");
    execFileSync("psql", ["-X", "-v", "ON_ERROR_STOP=1", url], { input, stdio: "pipe" });

    const config = { host: "127.0.0.1", port: server.port, user: "my app", database: "postgres" };
    const pool = new pg.Pool(config).on("error", () => {});
    onTestFinished(() => pool.end());
    await useEveryPart({
      decisions: postgresDecisions(pool),
      withActions: postgres(pool, actions),
      undo: postgresUndo(pool),
    });
    expect((await pool.query("select n from items")).rows).toEqual([{ n: 1 }]);

    await using outbox = postgresOutbox(pool, { deliver: nothing });
    await outbox.start();
    const client = await pool.connect();
    await client.query("begin");
    await outbox.put(client, "ordered", 1);
    await client.query("commit").finally(() => client.release());
    await vi.waitFor(async () => expect(await outbox.pending()).toEqual([]), SOON);
  });

  it.skipIf(noMariadb)("lets a MariaDB user without DDL rights use every part", async () => {
    const server = await startMariadb();
    onTestFinished(() => server.stop());
    const apply = (input: string) => {
      const args = ["--no-defaults", "-h127.0.0.1", `-P${server.port}`, "-uroot", "shop"];
      execFileSync("mariadb", args, { input, stdio: "pipe" });
    };
    const connect = (user: string, database: string) => {
      const pool = mysql2.createPool({ host: "127.0.0.1", port: server.port, user, database });
      onTestFinished(() => pool.end());
      return pool;
    };
    // Every user may create tables in the database `test`.
    await connect("root", "test").query("create database shop");
    apply(
      `${ITEMS} create user app@localhost, few@localhost; install soname 'metadata_lock_info';`,
    );

    apply(await script("mysql", { parts: ["decisions", "actions"], grant: "few@localhost" }));
    const few = connect("few", "shop");
    await using tx = createTransactions({
      name: "few",
      decisions: mysqlDecisions(few),
      participants: { stock: mysql(few, actions) },
    });
    await tx.start();
    expect(await tx.run((t) => t.stock.try("hold", {}))).toMatchObject({ kind: "committed" });

    const directory = mkdtempSync(join(tmpdir(), "transactions-"));
    onTestFinished(() => rmSync(directory, { recursive: true }));
    const module = join(directory, "undo.mjs");
    const statements = JSON.stringify(await mysqlUndo(connect("root", "shop")).guardSql("items"));
    writeFileSync(module, `export const undo = { guardSql: async () => ${statements} };`);
    apply(await script("mysql", { guard: ["items"], module, grant: "app@localhost" }));
    const pool = connect("app", "shop");
    await useEveryPart({
      decisions: mysqlDecisions(pool),
      withActions: mysql(pool, actions),
      undo: mysqlUndo(pool),
    });
    expect((await pool.query("select n from items"))[0]).toEqual([{ n: 1 }]);
  });

  it.each<[Database, SchemaFlags, string]>([
    ["mysql", { parts: ["outbox"] }, 'unknown part "outbox"'],
    ["mysql", { guard: ["items"] }, "add --module"],
    ["mysql", { grant: "a'b" }, "--grant must be"],
    ["postgres", { grant: "a\u001Bb" }, "control characters"],
  ])("is rejected for %s with %j", async (database, flags, message) => {
    await expect(schemaStatements(database, flags)).rejects.toThrow(message);
  });
});
