import { noMariadb, noMysql, type StartedServer, startMariadb, startMysql } from "@quorate/servers";
import mysql2 from "mysql2/promise";
import type { Pool, PoolOptions, RowDataPacket } from "mysql2/promise";
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, vi } from "vitest";
import { createTransactions, mysql, mysqlAction, mysqlDecisions } from "../src/index.ts";
import { withConnection } from "../src/mysql/mysql-connections.ts";

const SOON = { timeout: 30_000, interval: 20 };
const ADD = "update items set n = n + 1 where id = 1";
const SETTINGS = { "max-connections": 300, "max-allowed-packet": "2M" };
const SERVERS = [
  { name: "MariaDB", missing: noMariadb, start: () => startMariadb(SETTINGS) },
  { name: "MySQL", missing: noMysql, start: () => startMysql(SETTINGS) },
];

type Db = Pick<Pool, "query" | "execute">;

for (const { name, missing, start } of SERVERS) {
  describe.skipIf(missing)(`on ${name}`, { timeout: 120_000 }, () => {
    let server: StartedServer;
    let admin: Pool;
    const cleanups: (() => Promise<unknown>)[] = [];

    const optionsFor = (database: string) => ({
      host: "127.0.0.1",
      port: server.port,
      user: "root",
      database,
    });

    function poolOf(database: string, options: PoolOptions = {}): Pool {
      const pool = mysql2.createPool({ ...optionsFor(database), ...options });
      cleanups.push(() => pool.end());
      return pool;
    }

    async function startShop(ordersPool = poolOf("orders"), stockPool = poolOf("stock")) {
      const tx = createTransactions({
        name: "shop",
        decisions: mysqlDecisions(ordersPool),
        participants: { orders: mysql(ordersPool), stock: mysql(stockPool) },
      });
      await tx.start();
      cleanups.push(() => tx.stop());
      return tx;
    }

    /** Runs `work` in an XA branch that is prepared, or as the `try` of an action. */
    async function runIn(kind: string, work: (db: Db) => Promise<unknown>, pool = poolOf("stock")) {
      const end = async () => {};
      const action = mysqlAction(pool, { try: work, confirm: end, cancel: end });
      await using tx = createTransactions({
        name: "shop",
        decisions: mysqlDecisions(poolOf("orders")),
        participants: { "stock-db": mysql(pool, { action }) },
      });
      await tx.start();
      return await tx.run(({ "stock-db": db }) => (kind === "XA" ? work(db) : db.try("action", 0)));
    }

    async function column(sql: string, db: Db = admin): Promise<unknown[]> {
      const [rows] = await db.query<RowDataPacket[]>(sql);
      return rows.map((row) => Object.values(row)[0]);
    }
    const counts = (database = "stock") => column(`select n from ${database}.items order by id`);
    const sessionsIn = (sql: string) =>
      column(`select id from information_schema.processlist where info = '${sql}'`);

    /** Returns the number of rows and index entries that the server reads during `work`. */
    async function readsOf(work: () => Promise<unknown>): Promise<number> {
      const total = async () => {
        const [rows] = await admin.query<RowDataPacket[]>(
          "show global status like 'Handler_read%next'",
        );
        return rows.reduce((sum, row) => sum + Number(row["Value"]), 0);
      };
      const before = await total();
      await work();
      return (await total()) - before;
    }

    beforeAll(async () => {
      server = await start();
      admin = mysql2.createPool({ ...optionsFor("test"), multipleStatements: true });
      for (const database of ["orders", "stock"]) {
        await admin.query(`create database ${database}`);
        await admin.query(`create table ${database}.items (id int primary key, n int)`);
        await admin.query(`insert into ${database}.items values (1, 0), (2, 0)`);
      }
      await admin.query("create procedure stock.commits() commit");
      await admin.query("create procedure stock.restarts() begin commit; start transaction; end");
      await admin.query(`create procedure stock.adds() ${ADD}`);
    }, 120_000);

    beforeEach(async () => {
      await admin.query("update orders.items set n = 0; update stock.items set n = 0");
    });

    afterEach(async () => {
      for (const cleanup of cleanups.splice(0).toReversed()) await cleanup();
    });

    afterAll(async () => {
      await admin.end();
      await server.stop();
    });

    describe("pools", () => {
      it("commits 200 concurrent transactions on a hot row, with pools of 10", async () => {
        const tx = await startShop();
        const order = (id: number) =>
          tx.run(
            async (t) => {
              // The databases are used in both orders, but only one has a contended row.
              const steps = [() => t.stock.query(ADD), () => t.orders.query("select 1")];
              for (const step of id % 2 ? steps : steps.toReversed()) await step();
            },
            { timeoutMs: 100_000 },
          );
        const outcomes = await Promise.all(Array.from({ length: 200 }, (_, id) => order(id)));
        expect(outcomes.filter(({ kind }) => kind !== "committed")).toEqual([]);
        expect(await counts()).toEqual([200, 0]);
      });

      it("commits while plain queries that wait for its row fill the pool", async () => {
        const pool = poolOf("stock");
        const tx = await startShop(undefined, pool);
        const plain: Promise<unknown>[] = [];
        const outcome = await tx.run(async (t) => {
          await t.stock.query(ADD);
          for (let at = 0; at < 15; at++) plain.push(pool.query(ADD));
        });
        await Promise.all(plain);
        expect(outcome.kind).toBe("committed");
        expect(await counts()).toEqual([16, 0]);
      });

      it("recovers a branch while plain queries that wait for its row fill the pool", async () => {
        const pool = poolOf("stock");
        const participant = mysql(pool);
        const branch = await participant.begin("quorate/shop/left/stock");
        await participant.handle((work) => work(branch)).query(ADD);
        await branch.prepare();
        const plain = Array.from({ length: 15 }, () => pool.query(ADD));
        await mysqlDecisions(poolOf("orders")).start();
        await mysqlDecisions(poolOf("orders")).decide(["shop/left"], "commit left");
        await startShop(undefined, pool);
        await Promise.all(plain);
        expect(await counts()).toEqual([16, 0]);
      });

      it("lets another process finish the branch of a frozen coordinator", async () => {
        const frozen = mysql(poolOf("stock"));
        const transaction = new AbortController();
        const branch = await frozen.begin("quorate/shop/cold/stock", undefined, transaction.signal);
        await frozen.handle((work) => work(branch)).query(ADD);
        await branch.prepare();
        const other = mysql(poolOf("stock"));
        await vi.waitFor(() => other.finish("quorate/shop/cold/stock", "commit"), SOON);
        expect(await counts()).toEqual([1, 0]);
        await frozen.finish("quorate/shop/cold/stock", "commit");
        transaction.abort();
      });

      it("finishes a branch on the session that prepared it, and restores the session", async () => {
        const pool = poolOf("stock", { connectionLimit: 1 });
        const tx = await startShop(undefined, pool);
        const session = () => column("select concat(connection_id(), ' ', @@wait_timeout)", pool);
        // Repeated if a stall makes MariaDB close the prepared session.
        await vi.waitFor(async () => {
          const before = await session();
          expect((await tx.run((t) => t.stock.query(ADD))).kind).toBe("committed");
          expect(await session()).toEqual(before);
        }, SOON);
      });

      it("sets up an extra connection with the pool's listeners", async () => {
        const pool = poolOf("orders", { connectionLimit: 1 });
        pool.on("connection", (connection) => void connection.query("use stock"));
        await withConnection(pool, "control", async () => {});
        const held = await pool.getConnection();
        const [database, id] = await withConnection(pool, "control", async (db) => [
          ...(await column("select database()", db as unknown as Db)),
          db.threadId,
        ]);
        expect(database).toBe("stock");
        await admin.query("kill ?", [id]); // an error on an idle connection must not be thrown
        held.release();
      });

      it("does not use an extra connection that reaches another database", async () => {
        const pool = poolOf("orders", { connectionLimit: 1 });
        await pool.query("use stock");
        await withConnection(pool, "control", async () => {});
        const held = await pool.getConnection();
        // The pool's only connection is released once the extra one has been closed.
        pool.on("connection", (extra) => {
          const { stream } = extra as unknown as { stream: NodeJS.EventEmitter };
          stream.once("close", () => held.release());
        });
        const database = await withConnection(pool, "control", (db) =>
          column("select database()", db as unknown as Db),
        );
        expect(database).toEqual(["stock"]);
      });

      it("works with a pool that cannot be copied", async () => {
        const pool = poolOf("stock", { connectionLimit: 1 });
        const wrapper = {
          query: pool.query.bind(pool),
          execute: pool.execute.bind(pool),
          getConnection: () => pool.getConnection(),
        };
        const tx = await startShop(undefined, wrapper as Pool);
        expect((await tx.run((t) => t.stock.query(ADD))).kind).toBe("committed");
      });

      it("stops the statement of an abandoned branch, which frees its locks", async () => {
        const participant = mysql(poolOf("stock"));
        const blocker = await poolOf("stock").getConnection();
        await blocker.query("begin");
        await blocker.query("update items set n = 5 where id = 2");
        const blocked = "update items set n = 1 where id = 2";
        const cancel = new AbortController();
        const branch = await participant.begin("quorate/shop/busy/stock", undefined, cancel.signal);
        const stock = participant.handle((work) => work(branch));
        await stock.query(ADD);
        const outcome = stock.query(blocked).catch((error: unknown) => error);
        await vi.waitFor(async () => expect(await sessionsIn(blocked)).toHaveLength(1), SOON);
        cancel.abort();
        expect(await outcome).toMatchObject({ code: "over" });
        await vi.waitFor(async () => expect(await sessionsIn(blocked)).toEqual([]), SOON);
        await blocker.query(ADD);
        await blocker.query("rollback");
        blocker.release();
      });
    });

    describe.each(["XA", "an action"])("statements in %s", (kind) => {
      it.each([
        "commit",
        "/* comment */ rollback",
        "create table made (id int)",
        "truncate items",
        "lock tables items write",
        "set autocommit = 0",
        "xa end 'x'",
        "use orders",
        "select 1; commit; begin",
      ])("rejects %s before it is sent, even if the error is caught", async (sql) => {
        const pool = poolOf("stock", { multipleStatements: true, connectionLimit: 1 });
        const work = async (db: Db) => {
          await db.query(ADD);
          await db.query(sql).catch(() => {});
        };
        expect(await runIn(kind, work, pool)).toMatchObject({
          kind: "rejected",
          cause: { code: "unsuitable" },
        });
        expect(await counts()).toEqual([0, 0]);
        expect(await column("select database()", pool)).toEqual(["stock"]);
      });

      it.each(["commits", "restarts"])("rejects a procedure that %s", async (procedure) => {
        const outcome = await runIn(kind, async (db) => {
          await db.query(`call ${procedure}()`).catch(() => {});
          await db.query(ADD).catch(() => {});
        });
        const reason = kind === "XA" ? "XAER_RMFAIL" : "has ended the transaction";
        expect(outcome).toMatchObject({ kind: "rejected", reason: expect.stringMatching(reason) });
        expect(await counts()).toEqual([0, 0]);
      });

      it("commits a procedure that stays in the transaction", async () => {
        const pool = poolOf("orders");
        const outcome = await runIn(kind, (db) => db.query("call stock.adds()"), pool);
        expect(outcome).toMatchObject({ kind: "committed" });
        expect(await counts()).toEqual([1, 0]);
      });

      it("continues after a failed inner transaction is rolled back", async () => {
        const outcome = await runIn(kind, async (db) => {
          await db.query("begin");
          await db.query(ADD);
          await db.query("insert into items values (1, 0)").catch(() => db.query("rollback"));
          await db.query("begin");
          await db.execute("update items set n = 7 where id = 2");
          await db.query("commit");
        });
        expect(outcome.kind).toBe("committed");
        expect(await counts()).toEqual([0, 7]);
      });

      it("reports a caught query error as the cause", async () => {
        const outcome = await runIn(kind, (db) => db.query("select nothing").catch(() => {}));
        expect(outcome).toMatchObject({ kind: "rejected", cause: { code: "ER_BAD_FIELD_ERROR" } });
      });

      it("rejects after a deadlock in an inner transaction, as a conflict", async () => {
        const pool = poolOf("stock");
        const other = await pool.getConnection();
        await other.query("begin");
        await other.query("update items set n = 1 where id = 2");
        // The server rolls back the transaction that has written less.
        const rows = Array.from({ length: 100 }, (_, at) => [100 + at, 0]);
        await other.query("insert into items values ?", [rows]);
        const outcome = await runIn(kind, async (db) => {
          await db.query("begin");
          await db.query(ADD);
          await Promise.allSettled([db.query("delete from items where id = 2"), other.query(ADD)]);
          await db.query("rollback").catch(() => {});
          await db.query("insert into items values (3, 0)").catch(() => {});
        });
        await other.query("rollback");
        other.release();
        expect(outcome).toMatchObject({ kind: "rejected", cause: { code: "ER_LOCK_DEADLOCK" } });
        expect(mysql(pool).isConflict?.((outcome as { cause: unknown }).cause)).toBe(true);
        expect(await counts()).toEqual([0, 0]);
      });
    });

    it.each(["XA", "action"])("a caught failure in the driver rejects: %s", async (kind) => {
      const circular: Record<string, unknown> = {};
      circular["self"] = circular;
      const queries = [
        (db: Db) => db.execute("select ?", [circular as never]),
        (db: Db) => db.query({ sql: "update items set n = 1 + sleep(0.1)", timeout: 1 }),
      ];
      for (const query of queries) {
        const outcome = await runIn(kind, async (db) => {
          await db.query(ADD);
          await query(db).catch(() => {});
        });
        expect(outcome.kind).toBe("rejected");
      }
      expect(await counts()).toEqual([0, 0]);
    });

    describe("setup", () => {
      it("does not start without the privileges on a table, and names the grant", async () => {
        await admin.query(`create database partial; create user reader@'127.0.0.1';
          grant select on partial.* to reader@'127.0.0.1'`);
        if (name === "MySQL")
          await admin.query("grant xa_recover_admin on *.* to reader@'127.0.0.1'");
        const end = async () => {};
        const actions = { hold: { try: end, confirm: end, cancel: end } };
        for (const [begin, grant] of [
          [
            (pool: Pool) => mysqlDecisions(pool).start(),
            "insert, delete on `partial`.quorate_decisions",
          ],
          [
            (pool: Pool) => mysql(pool, actions).check(),
            "insert, update, delete on `partial`.quorate_actions",
          ],
        ] as const) {
          await begin(poolOf("partial"));
          const asReader = () => begin(poolOf("partial", { user: "reader" }));
          const sql = `grant ${grant} to 'reader'@'127.0.0.1'`;
          const message = expect.stringContaining(sql);
          await expect(asReader()).rejects.toMatchObject({ code: "unsuitable", message });
          await admin.query(sql);
          await asReader();
        }
      });

      it("needs no CREATE privilege once the tables exist", async () => {
        await admin.query("create database locked; create user app@'127.0.0.1'");
        await admin.query("grant select, insert, update, delete on locked.* to app@'127.0.0.1'");
        if (name === "MySQL") await admin.query("grant xa_recover_admin on *.* to app@'127.0.0.1'");
        const end = async () => {};
        const over = (pool: Pool) =>
          createTransactions({
            name: "shop",
            decisions: mysqlDecisions(pool),
            participants: { db: mysql(pool, { hold: { try: end, confirm: end, cancel: end } }) },
          });
        await expect(over(poolOf("locked", { user: "app" })).start()).rejects.toMatchObject({
          code: "unsuitable",
          message: expect.stringContaining("quorate-transactions schema"),
        });
        await using migration = over(poolOf("locked"));
        await migration.start();
        await using tx = over(poolOf("locked", { user: "app" }));
        await tx.start();
        expect((await tx.run((t) => t.db.try("hold", undefined as never))).kind).toBe("committed");
      });

      it("rejects a table that would confuse keys or truncate decisions", async () => {
        await admin.query(`create table quorate_decisions
          (name varchar(700) primary key, decision text, decided_ms bigint)`);
        await expect(mysqlDecisions(poolOf("test")).start()).rejects.toThrow("columns of");
      });

      it("rejects a branch after durability was turned off", async () => {
        const tx = await startShop();
        await admin.query("set global innodb_flush_log_at_trx_commit = 2");
        cleanups.push(() => admin.query("set global innodb_flush_log_at_trx_commit = 1"));
        expect(await tx.run((t) => t.stock.query(ADD))).toMatchObject({
          kind: "rejected",
          reason: expect.stringContaining("innodb_flush_log_at_trx_commit is 2"),
        });
      });
    });

    describe("the decision store", () => {
      async function startStore(pool = poolOf("orders")) {
        const decisions = mysqlDecisions(pool);
        await decisions.start();
        return decisions;
      }

      it("stores keys and large values exactly, in any character set", async () => {
        const decisions = await startStore(poolOf("orders", { charset: "latin1_swedish_ci" }));
        const values = { key: "a", KEY: "'\\\0\"", "key ": "🙂".repeat(200_000) };
        for (const [key, value] of Object.entries(values)) await decisions.decide([key], value);
        for (const [key, value] of Object.entries(values)) {
          expect((await decisions.find([key])) === value).toBe(true);
        }
        await expect(decisions.decide(["k".repeat(701)], "")).rejects.toThrow("700 bytes");
        await expect(decisions.decide(["big"], "x".repeat(3e6))).rejects.toThrow("max_allowed");
      });

      it("is not misled by session state that the application left in the pool", async () => {
        const pool = poolOf("orders", { connectionLimit: 1 });
        const decisions = await startStore(pool);
        await pool.query("use stock");
        await decisions.decide(["moved"], "abort");
        expect(await (await startStore()).find(["moved"])).toBe("abort");
        await pool.query("set autocommit = 0");
        await expect(decisions.decide(["open"], "abort")).rejects.toThrow("autocommit off");
      });

      it("lists by index, and prunes old keys except the retained ones", async () => {
        const decisions = await startStore();
        const old = Array.from({ length: 5_000 }, (_, at) => [`many/${at}`, "abort", 0]);
        await admin.query("insert into orders.quorate_decisions values ?", [old]);
        await decisions.decide(["many/new"], "abort");
        expect(await readsOf(() => decisions.list("many/0"))).toBeLessThan(2_000);
        await decisions.prune?.("many/", 3_600_000, ["many/4999", "many/0"]);
        const keys = (await decisions.list("many/")).map(({ key }) => key);
        expect(keys).toEqual(["many/0", "many/4999", "many/new"]);
      });
    });

    it("does not read tombstones during recovery, and prunes the old ones", async () => {
      const end = async () => {};
      const participant = mysql(poolOf("test"), { hold: { try: end, confirm: end, cancel: end } });
      await participant.check();
      const rows = Array.from({ length: 5_000 }, (_, at) => [`q/${at}.1`, at === 999 ? 0 : 2e13]);
      await admin.query("insert into quorate_actions (branch, tried_ms) values ?", [rows]);
      await participant.inDoubt("q/");
      const count = "select count(*) from quorate_actions";
      await vi.waitFor(async () => expect(await column(count)).toEqual([4_999]), SOON);
      expect(await readsOf(() => participant.inDoubt("q/"))).toBeLessThan(2_000);
    });
  });
}
