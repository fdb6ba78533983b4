import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import {
  noMariadb,
  noPostgres,
  type StartedServer,
  startMariadb,
  startPostgres,
} from "@quorate/servers";
import callbacks from "mysql2";
import mysql2 from "mysql2/promise";
import type { Pool, ResultSetHeader, RowDataPacket } from "mysql2/promise";
import pg from "pg";
import * as fc from "fast-check";
import { afterAll, beforeAll, beforeEach, describe, expect, it, vi } from "vitest";
import {
  createTransactions,
  type Decisions,
  mysql,
  mysqlDecisions,
  mysqlUndo,
  postgres,
  postgresDecisions,
} from "../src/index.ts";
import { faultsOf } from "../src/mysql/check.ts";
import { xidFrom, xidOf } from "../src/mysql/xid.ts";

const PAGE = "../../../docs/reference/transactions-mysql.md";
const SOON = { timeout: 60_000, interval: 50 };
const COUNT = "select count(*) as count from accounts";

describe("the ID of an XA transaction", () => {
  const names = fc
    .tuple(
      fc.stringMatching(/^[A-Za-z0-9-]{1,20}$/),
      fc.stringMatching(/^[\w.:-]{1,64}$/),
      fc.constantFrom("", "~k3j9x0az"),
      fc.stringMatching(/^[A-Za-z][A-Za-z0-9-]{0,23}$/),
    )
    .map(([name, id, token, participant]) => `quorate/${name}/${id}${token}/${participant}`);
  const parts = (literal: string) => /^'(.*)','(.*)',1$/.exec(literal)!.slice(1);

  it("encodes the branch's name and start time in two parts of 64 bytes", async () => {
    const years = { min: Date.UTC(2025, 0) / 1_000, max: Date.UTC(2090, 0) / 1_000 };
    const longest = `quorate/${"n".repeat(20)}/${"i".repeat(64)}~12345678/${"p".repeat(24)}`;
    await fc.assert(
      fc.property(names, fc.string(), fc.integer(years), (name, database, beganS) => {
        const [gtrid, bqual] = parts(xidOf({ name, database, beganS }));
        expect(Math.max(gtrid!.length, bqual!.length)).toBeLessThanOrEqual(64);
        const row = { formatID: 1, data: Buffer.from(gtrid! + bqual!) };
        expect(xidFrom(row, database)).toEqual({ name, database, beganS });
      }),
      { examples: [[longest, "", years.max]] },
    );
  });

  it("is distinguished from the IDs of other databases and other programs", () => {
    const data = parts(xidOf({ name: "quorate/a/b/c", database: "one", beganS: 2e9 })).join("");
    expect(xidFrom({ formatID: 1, data }, "one")).toBeDefined();
    expect(xidFrom({ formatID: 2, data }, "one")).toBeUndefined();
    expect(xidFrom({ formatID: 1, data }, "two")).toBeUndefined();
    expect(xidFrom({ formatID: 1, data: "unrelated" }, "one")).toBeUndefined();
  });

  it("rejects a name that does not fit, and states the limit", () => {
    for (const name of [`quorate/a/b/${"c".repeat(25)}`, "quorate/a'/b/c", "other/a/b/c"]) {
      expect(() => xidOf({ name, database: "", beganS: 2e9 })).toThrow("up to 24 characters");
    }
  });
});

describe("the settings of a MySQL server", () => {
  const good = {
    version: "8.4.3",
    default_storage_engine: "InnoDB",
    read_only: "OFF",
    log_bin: "ON",
    innodb_flush_log_at_trx_commit: "1",
    sync_binlog: "1",
    autocommit: "ON",
  };

  it.each([
    [{}, []],
    [{ version: "10.11.6-MariaDB-log", log_bin: "OFF", sync_binlog: "0", wsrep_on: "OFF" }, []],
    [{ version: "5.5.5-10.5.2-MariaDB", log_bin: "OFF" }, []],
    [{ version: "8.0.30-0ubuntu0.22.04.1" }, []],
    [{ version: "8.0.29" }, [/8\.0\.30 or later/]],
    [{ version: "5.7.44" }, [/8\.0\.30 or later/]],
    [{ version: "10.4.34-MariaDB", log_bin: "OFF" }, [/10\.5\.2 or later/]],
    [{ version: "10.11.6-MariaDB-log" }, [/log_bin is on/]],
    [{ binlog_format: "STATEMENT" }, [/set it to ROW/]],
    [{ binlog_format: "STATEMENT", log_bin: "OFF" }, []],
    [{ version: "what" }, [/or later/]],
    [{ default_storage_engine: "MyISAM" }, [/set it to InnoDB/]],
    [{ innodb_flush_log_at_trx_commit: "2" }, [/innodb_flush_log_at_trx_commit is 2/]],
    [{ sync_binlog: "0", read_only: "ON" }, [/sync_binlog is 0/, /read_only/]],
    [{ wsrep_on: "ON", autocommit: "OFF" }, [/autocommit/, /Galera/]],
  ])("%o is accepted, or the error names the setting to change", (changed, faults) => {
    const { server, xa } = faultsOf({ ...good, ...changed });
    expect([...server, ...xa]).toEqual(faults.map((fault) => expect.stringMatching(fault)));
  });

  it("rejects anything but a pool of mysql2/promise, without printing it", () => {
    const pool = callbacks.createPool({ host: "127.0.0.1" }); // connects only on first use
    for (const take of [mysql, mysqlUndo, mysqlDecisions]) {
      expect(() => take(pool as never)).toThrow("pass pool.promise()");
      expect(() => Reflect.apply(take, undefined, ["mysql://app:secret@db"])).toThrow(
        /not a string$/,
      );
      expect(() => take(undefined as never)).toThrow("() takes a pool of mysql2/promise");
    }
  });

  it("rejects a participant name that is too long for XA before it connects", async () => {
    const participant = mysql(mysql2.createPool({ host: "127.0.0.1" }));
    await expect(participant.check("p".repeat(25))).rejects.toMatchObject({
      code: "invalid-option",
      message: expect.stringContaining("up to 24 characters"),
    });
  });
});

describe.skipIf(noMariadb)("transactions with MariaDB", { timeout: 60_000 }, () => {
  let server: StartedServer;
  let ordersPool: Pool;
  let stockPool: Pool;
  const started: StartedServer[] = [];

  const poolOf = ({ port }: StartedServer, database: string, connectionLimit = 10) =>
    mysql2.createPool({ host: "127.0.0.1", port, user: "root", database, connectionLimit });

  beforeAll(async () => {
    server = await startMariadb();
    started.push(server);
    stockPool = poolOf(server, "test");
    await stockPool.query("create database orders");
    ordersPool = poolOf(server, "orders");
    for (const pool of [ordersPool, stockPool]) {
      await pool.query("create table accounts (id varchar(99) primary key, cents int unsigned)");
    }
  });

  afterAll(async () => {
    await Promise.all([ordersPool.end(), stockPool.end()]);
    for (const each of started) await each.stop();
  });

  beforeEach(async () => {
    for (const pool of [ordersPool, stockPool]) {
      await pool.query("delete from accounts");
      await pool.query("insert into accounts values ('ada', 100)");
    }
  });

  const optionsOf = (decisions: Decisions) => ({
    name: "shop",
    decisions,
    resolveEveryMs: 50,
    participants: { orders: mysql(ordersPool), stock: mysql(stockPool) },
  });

  async function begin(decisions = mysqlDecisions(ordersPool)) {
    const tx = createTransactions(optionsOf(decisions));
    await tx.start();
    return tx;
  }

  async function centsIn(pool: Pool) {
    const [rows] = await pool.query<RowDataPacket[]>("select cents from accounts where id = 'ada'");
    return rows[0]!["cents"] as number;
  }
  const cents = () => Promise.all([ordersPool, stockPool].map(centsIn));

  async function prepared() {
    const [rows] = await stockPool.query<RowDataPacket[]>("xa recover");
    return rows.map(({ data }) => String(data));
  }

  type Both = Record<"orders" | "stock", Pick<Pool, "query" | "execute">>;
  const move =
    (by: number) =>
    async ({ orders, stock }: Both) => {
      await orders.query("update accounts set cents = cents - ?", [by]);
      const [result] = await stock.execute<ResultSetHeader>(
        "update accounts set cents = cents + ?",
        [by],
      );
      return result.affectedRows;
    };

  it("commits in both databases, and returns the callback's value", async () => {
    await using tx = await begin();
    expect(await tx.run(move(30))).toMatchObject({ kind: "committed", value: 1 });
    expect(await cents()).toEqual([70, 130]);
    expect(await prepared()).toEqual([]);
  });

  it("commits when one branch has only read", async () => {
    await using tx = await begin();
    const outcome = await tx.run(async ({ orders, stock }) => {
      await orders.query("update accounts set cents = 5");
      const [rows] = await stock.query<RowDataPacket[]>(COUNT);
      return rows[0]!["count"] as number;
    });
    expect(outcome).toMatchObject({ kind: "committed", value: 1 });
    expect(await cents()).toEqual([5, 100]);
    expect(await prepared()).toEqual([]);
  });

  it("rolls back both databases when a query fails in one", async () => {
    await using tx = await begin();
    expect(await tx.run(move(101))).toMatchObject({
      kind: "rejected",
      reason: expect.stringContaining("out of range"),
    });
    expect(await cents()).toEqual([100, 100]);
  });

  it("does not commit when the callback has caught a query error", async () => {
    await using tx = await begin();
    for (const broken of ["orders", "stock"] as const) {
      const outcome = await tx.run(async (t) => {
        await move(1)(t);
        await t[broken].query("insert into accounts values ('ada', 1)").catch(() => {});
      });
      expect(outcome).toMatchObject({
        kind: "rejected",
        reason: expect.stringContaining("Duplicate entry"),
      });
    }
    expect(await cents()).toEqual([100, 100]);
  });

  it("rejects a query that would end the transaction", async () => {
    await using tx = await begin();
    for (const statement of ["commit", "create table other (id int)"]) {
      const outcome = await tx.run(async (t) => {
        await move(1)(t);
        await t.stock.query(statement);
      });
      expect(outcome.kind).toBe("rejected");
    }
    expect(await cents()).toEqual([100, 100]);
  });

  it("rolls back everywhere when a connection breaks, and does not crash the process", async () => {
    await using tx = await begin();
    for (const broken of ["orders", "stock"] as const) {
      const outcome = await tx.run(async (t) => {
        await move(5)(t);
        const [rows] = await t[broken].query<RowDataPacket[]>("select connection_id() as id");
        await ordersPool.query("kill ?", [rows[0]!["id"]]);
      });
      expect(outcome.kind).toBe("rejected");
    }
    await vi.waitFor(async () => expect(await prepared()).toEqual([]), SOON);
    expect(await cents()).toEqual([100, 100]);
  });

  it("never returns a connection to the pool in an XA transaction", async () => {
    const pool = poolOf(server, "test", 1); // the next query gets the same connection
    await using tx = createTransactions({
      name: "single",
      decisions: mysqlDecisions(ordersPool),
      resolveEveryMs: 60_000,
      participants: { stock: mysql(pool) },
    });
    await tx.start();
    const add = "update accounts set cents = cents + 1";
    const works = [
      async ({ stock }: Pick<Both, "stock">) => stock.query(add),
      async ({ stock }: Pick<Both, "stock">) => {
        await stock.query(add);
        throw new Error("no");
      },
      async ({ stock }: Pick<Both, "stock">) => {
        await stock.query(add);
        await stock.query("select nothing").catch(() => {});
      },
    ];
    const kinds = [];
    for (const work of works) {
      kinds.push((await tx.run(work)).kind);
      await pool.query("start transaction"); // fails in an XA transaction
      await pool.query("commit");
    }
    expect(kinds).toEqual(["committed", "rejected", "rejected"]);
    expect(await centsIn(pool)).toBe(101);
    await pool.end();
  });

  it("commits at most once per ID, even when it runs concurrently", async () => {
    await using tx = await begin();
    const outcomes = await Promise.all(
      Array.from({ length: 5 }, () => tx.run(move(10), { id: "order-1" })),
    );
    expect(outcomes.filter(({ kind }) => kind === "committed")).toHaveLength(1);
    expect(await tx.run(move(10), { id: "order-1" })).toEqual({ kind: "repeated", id: "order-1" });
    expect(await cents()).toEqual([90, 110]);
    expect(await tx.outcome("order-1")).toBe("committed");
    expect(await tx.outcome("Order-1")).toBe("rejected");
  });

  it("keeps a branch in doubt until the session that prepared it is closed", async () => {
    const participant = mysql(stockPool);
    const name = "quorate/held/1/stock";
    const holder = await stockPool.getConnection();
    const [[now]] = await holder.query<RowDataPacket[]>("select unix_timestamp() as now");
    const xid = xidOf({ name, database: "test", beganS: Number(now!["now"]) - 90 });
    await holder.query(`xa start ${xid}`);
    await holder.query("update accounts set cents = 7");
    await holder.query(`xa end ${xid}`);
    await holder.query(`xa prepare ${xid}`);
    await expect(participant.finish(name, "commit")).rejects.toThrow("once the session");
    const [branch] = await participant.inDoubt("quorate/held/");
    expect(branch).toMatchObject({ name });
    expect(branch!.ageMs).toBeGreaterThanOrEqual(90_000);
    expect(await mysql(ordersPool).inDoubt("quorate/held/")).toEqual([]);
    holder.destroy();
    const sessions = `select id from information_schema.processlist where id = ${holder.threadId}`;
    await vi.waitFor(async () => expect((await stockPool.query(sessions))[0]).toEqual([]), SOON);
    await participant.finish(name, "commit");
    expect(await centsIn(stockPool)).toBe(7);
    await participant.finish(name, "commit"); // succeeds although the branch is gone
  });

  it("prunes old decisions without waiting for one that is being written", async () => {
    const decisions = mysqlDecisions(stockPool);
    await decisions.start();
    await decisions.decide(["old"], "abort");
    await stockPool.query("update quorate_decisions set decided_ms = 0");
    const writer = await stockPool.getConnection();
    await writer.query("start transaction");
    await writer.query("insert into quorate_decisions values ('new', 'commit new', 0)");
    await decisions.forget("", 1_000);
    await writer.query("commit");
    writer.release();
    expect(await decisions.find(["old"])).toBeUndefined();
    expect(await decisions.find(["new"])).toBe("commit new");
    await decisions.remove("new");
  });

  it("rejects mysqlUndo without the plugin that lists written tables, and names it", async () => {
    await expect(mysqlUndo(stockPool).check()).rejects.toMatchObject({
      code: "unsuitable",
      message: expect.stringContaining("install soname"),
    });
  });

  it("names the setting to change when a crash could lose commits", async () => {
    await server.process.kill();
    await server.process.start();
    await stockPool.query("set global innodb_flush_log_at_trx_commit = 0");
    await expect(begin()).rejects.toMatchObject({
      code: "unsuitable",
      message: expect.stringContaining("innodb_flush_log_at_trx_commit is 0: set it to 1"),
    });
    await stockPool.query("set global innodb_flush_log_at_trx_commit = 1");
  });

  describe.skipIf(noPostgres)("and PostgreSQL", () => {
    let ledgerPort: number;
    let ledger: pg.Pool;

    beforeAll(async () => {
      const ledgerServer = await startPostgres({ max_prepared_transactions: 20 });
      started.push(ledgerServer);
      ledgerPort = ledgerServer.port;
      ledger = new pg.Pool({ host: "127.0.0.1", port: ledgerPort, user: "postgres" });
      ledger.on("error", () => {});
      await ledger.query("create table accounts (cents int check (cents >= 0))");
    });

    afterAll(() => ledger.end());

    beforeEach(async () => {
      await ledger.query("delete from accounts");
      await ledger.query("insert into accounts values (100)");
    });

    const places = {
      PostgreSQL: () => postgresDecisions(ledger),
      MariaDB: () => mysqlDecisions(stockPool),
    };

    const beginWith = async (decisions: Decisions, overdueMs?: number) => {
      const participants = { ledger: postgres(ledger), stock: mysql(stockPool) };
      const tx = createTransactions({
        ...optionsOf(decisions),
        name: "mixed",
        participants,
        overdueMs,
      });
      await tx.start();
      return tx;
    };
    const both = async () => {
      const { rows } = await ledger.query("select cents from accounts");
      return [rows[0].cents, await centsIn(stockPool)];
    };

    it.each(["PostgreSQL", "MariaDB"] as const)(
      "%s decides a key that is removed concurrently",
      async (place) => {
        const decisions = places[place]();
        await decisions.start();
        for (let round = 0; round < 30; round++) {
          await decisions.decide(["removed"], "first");
          const second = decisions.decide(["removed"], "second");
          await decisions.remove("removed");
          expect(["first", "second"]).toContain(await second);
          await decisions.remove("removed");
        }
      },
    );

    it.each(["PostgreSQL", "MariaDB"] as const)(
      "a transfer commits in both or rolls back in both, with the decisions in %s",
      async (place) => {
        await using tx = await beginWith(places[place]());
        const transfer = (by: number) =>
          tx.run(async (t) => {
            await t.stock.query("update accounts set cents = cents + ?", [by]);
            await t.ledger.query("update accounts set cents = cents - $1", [by]);
          });
        expect((await transfer(40)).kind).toBe("committed");
        expect(await both()).toEqual([60, 140]);
        expect((await transfer(61)).kind).toBe("rejected");
        expect(await both()).toEqual([60, 140]);
      },
    );

    it("runs the example of the reference page", async () => {
      const page = readFileSync(join(import.meta.dirname, PAGE), "utf8");
      const [, code = ""] = /```ts program\n([^]*?)```/.exec(page)!;
      const urls = {
        ORDERS_URL: `postgres://postgres@127.0.0.1:${ledgerPort}`,
        STOCK_URL: `mysql://root@127.0.0.1:${server.port}/test`,
      };
      // Users import from `quorate`, but the workspace has the scoped packages.
      const output = execFileSync(process.execPath, ["--input-type=module-typescript"], {
        cwd: join(import.meta.dirname, ".."),
        env: { ...process.env, ...urls },
        input: code.replaceAll('"quorate/', '"@quorate/'),
      });
      expect(String(output)).toBe("committed\n");
    });

    it("recovers a dead process's branches: commits with a decision, and rolls back without one", async () => {
      const participant = mysql(stockPool);
      for (const id of ["lost", "kept"]) {
        const branch = await participant.begin(`quorate/mixed/${id}/stock`);
        await participant
          .handle(async (work) => work(branch))
          .query("insert into accounts values (?, 1)", [id]);
        await branch.prepare();
      }
      // Prepared branches also survive a crash of the server.
      await server.process.kill();
      await server.process.start();
      const decisions = postgresDecisions(ledger);
      await decisions.start();
      await decisions.decide(["mixed/kept"], "commit kept");
      await using tx = await beginWith(decisions, 500);
      await vi.waitFor(async () => expect(await tx.inDoubt()).toEqual([]), SOON);
      const [rows] = await stockPool.query("select id from accounts where id <> 'ada'");
      expect(rows).toEqual([{ id: "kept" }]);
      expect(await tx.outcome("lost")).toBe("rejected");
    });
  });
});
