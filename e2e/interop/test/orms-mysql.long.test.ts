import { noMariadb, noMysql, startMariadb, startMysql } from "@quorate/servers";
import { createTransactions, mysql, mysqlDecisions } from "@quorate/transactions";
import { sql } from "drizzle-orm";
import { drizzle } from "drizzle-orm/mysql2";
import { Kysely, MysqlDialect } from "kysely";
import mysql2 from "mysql2/promise";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";

const ADD = "update items set n = n + 1 where id = 1";
const SERVERS = [
  { name: "MariaDB", missing: noMariadb, start: startMariadb },
  { name: "MySQL", missing: noMysql, start: startMysql },
];

for (const { name, missing, start } of SERVERS) {
  describe.skipIf(missing)(`on ${name}`, () => {
    let server;
    let pools;

    beforeAll(async () => {
      server = await start();
      const poolOf = (database) =>
        mysql2.createPool({ host: "127.0.0.1", port: server.port, user: "root", database });
      pools = { admin: poolOf("test"), orders: poolOf("orders"), stock: poolOf("stock") };
      for (const database of ["orders", "stock"]) {
        await pools.admin.query(`create database ${database}`);
        await pools[database].query("create table items (id int primary key, n int)");
        await pools[database].query("insert into items values (1, 0), (2, 0)");
      }
    });

    afterAll(async () => {
      await Promise.all([pools.admin.end(), pools.orders.end(), pools.stock.end()]);
      await server.stop();
    });

    async function counts(database) {
      const [rows] = await pools.admin.query(`select n from ${database}.items order by id`);
      return rows.map(({ n }) => n);
    }

    it.each(["orders", "stock"] as const)("runs Drizzle's transactions in %s", async (database) => {
      await using tx = createTransactions({
        name: "shop",
        decisions: mysqlDecisions(pools.orders),
        participants: { orders: mysql(pools.orders), stock: mysql(pools.stock) },
      });
      await tx.start();
      const run = (isAborted: boolean) =>
        tx.run(async (t) => {
          const db = drizzle({ client: t[database] });
          await db.transaction(async (outer) => {
            await outer.execute(sql.raw(ADD));
            const nested = outer.transaction(async (inner) => {
              await inner.execute(sql`update items set n = 9`);
              await inner.execute(sql`insert into items values (1, 0)`);
            });
            await expect(nested).rejects.toMatchObject({ cause: { code: "ER_DUP_ENTRY" } });
          });
          const add = () => db.transaction((each) => each.execute(sql.raw(ADD)));
          await Promise.all([add(), add()]);
          if (isAborted) throw new Error("declined");
        });
      expect(await run(true)).toMatchObject({ kind: "rejected", cause: { message: "declined" } });
      expect(await counts(database)).toEqual([0, 0]);
      expect(await run(false)).toMatchObject({ kind: "committed" });
      expect(await counts(database)).toEqual([3, 0]);
    });

    const coordinator = (stock = pools.stock) =>
      createTransactions({
        name: "shop",
        decisions: mysqlDecisions(pools.orders),
        participants: { stock: mysql(stock) },
      });

    it("runs Kysely's queries and transactions, and rejects its streams", async () => {
      await using tx = coordinator();
      await tx.start();
      const [first] = await counts("stock");
      const run = (isAborted: boolean) =>
        tx.run(async (t) => {
          const db = new Kysely<any>({ dialect: new MysqlDialect({ pool: t.stock }) });
          const set = (on, n) => on.updateTable("items").set({ n }).where("id", "=", 2).execute();
          expect(await set(db, 5)).toMatchObject([{ numUpdatedRows: 1n }]);
          const inner = db.transaction().execute(async (each) => {
            await set(each, 6);
            await each.insertInto("items").values({ id: 1 }).execute();
          });
          await expect(inner).rejects.toMatchObject({ code: "ER_DUP_ENTRY" });
          const select = db.selectFrom("items").select("n").where("id", "=", 2);
          await expect(select.stream().next()).rejects.toThrow("does not support streams");
          expect(await select.execute()).toEqual([{ n: 5 }]);
          await db.destroy();
          if (isAborted) throw new Error("declined");
        });
      expect(await run(true)).toMatchObject({ reason: "rolled back: declined" });
      expect(await counts("stock")).toEqual([first, 0]);
      expect(await run(false)).toMatchObject({ kind: "committed" });
      expect(await counts("stock")).toEqual([first, 5]);
    });

    if (name !== "MySQL") return;

    it("rejects a transaction that uses a temporary table", async () => {
      await using tx = coordinator();
      await tx.start();
      const outcome = await tx.run((t) => t.stock.query("create temporary table own (n int)"));
      expect(outcome).toMatchObject({ reason: expect.stringMatching(/temporary tables/i) });
    });

    it("refuses a statement-based binary log", async () => {
      for (const [format, outcome] of [
        ["MIXED", "started"],
        ["STATEMENT", "unsuitable"],
      ]) {
        const pool = mysql2.createPool({
          host: "127.0.0.1",
          port: server.port,
          user: "root",
          database: "stock",
        });
        onTestFinished(() => pool.end());
        await pools.admin.query(`set global binlog_format = ${format}`);
        await using tx = coordinator(pool);
        expect(
          await tx.start().then(
            () => "started",
            ({ code }) => code,
          ),
        ).toBe(outcome);
      }
    });
  });
}
