import { createServer, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { systemClock } from "@quorate/runtime";
import { noMariadb, noPostgres, startMariadb, startPostgres } from "@quorate/servers";
import mysql2 from "mysql2/promise";
import type { Pool, RowDataPacket } from "mysql2/promise";
import pg from "pg";
import { afterAll, beforeAll, beforeEach, describe, expect, it, vi } from "vitest";
import {
  type Action,
  type ActionHandle,
  createTransactions,
  http,
  mysql,
  mysqlAction,
  mysqlDecisions,
  type Participant,
  postgres,
  postgresAction,
  serveActions,
} from "../src/index.ts";
import { memoryDecisions } from "./memory-decisions.ts";

const SOON = { timeout: 60_000, interval: 20 };
const HOLD = "update items set free = free - ?, held = held + ?";
const TAKE = "update items set held = held - ?";
const GIVE_BACK = "update items set free = free + ?, held = held - ?";

/** Reserves items, and returns how many are reserved in total. */
type Hold = Action<never, { count: number }, number>;
type Holding = Participant<ActionHandle<{ hold: Hold }>>;

interface Shop {
  readonly participant: () => Holding;
  readonly query: (sql: string) => Promise<readonly Readonly<Record<string, unknown>>[]>;
  readonly stop: () => Promise<unknown>;
}

async function postgresShop(): Promise<Shop> {
  const server = await startPostgres(); // max_prepared_transactions is 0
  const config = { host: "127.0.0.1", port: server.port, user: "postgres" };
  const pool = new pg.Pool(config).on("error", () => {});
  const numbered = (sql: string) => sql.replaceAll("?", "$1");
  const actions = {
    hold: postgresAction(pool, {
      try: async (db, { count }: { count: number }) => {
        const { rows } = await db.query(`${numbered(HOLD)} returning held`, [count]);
        return Number(rows[0].held);
      },
      confirm: (db, { count }) => db.query(numbered(TAKE), [count]),
      cancel: (db, { count }) => db.query(numbered(GIVE_BACK), [count]),
    }),
  };
  return {
    participant: () => postgres(pool, actions),
    query: async (sql) => (await pool.query(sql)).rows,
    stop: () => pool.end().then(() => server.stop()),
  };
}

const mysqlHold = (pool: Pool) =>
  mysqlAction(pool, {
    try: async (db, { count }: { count: number }) => {
      await db.query(HOLD, [count, count]);
      const [rows] = await db.execute<RowDataPacket[]>("select held from items");
      return Number(rows[0]!["held"]);
    },
    confirm: (db, { count }) => db.query(TAKE, [count]),
    cancel: (db, { count }) => db.execute(GIVE_BACK, [count, count]),
  });

async function mariadbShop() {
  // With a binary log, MariaDB's XA is not crash-safe.
  const server = await startMariadb({ "log-bin": "log", "sync-binlog": 1, "server-id": 1 });
  const config = { host: "127.0.0.1", port: server.port, user: "root", database: "test" };
  const pool = mysql2.createPool(config);
  return {
    pool,
    participant: () => mysql(pool, { hold: mysqlHold(pool) }),
    query: async (sql: string) => (await pool.query<RowDataPacket[]>(sql))[0],
    stop: () => pool.end().then(() => server.stop()),
  };
}

async function servedShop(): Promise<Shop> {
  const { participant, query, stop } = await mariadbShop();
  const server = createServer(serveActions(participant()));
  await new Promise<void>((resolve) => void server.listen(0, "127.0.0.1", resolve));
  const { port } = server.address() as AddressInfo;
  const close = (listening: Server) => {
    listening.close();
    listening.closeAllConnections();
  };
  return {
    query,
    participant: () => http(`http://127.0.0.1:${port}`),
    stop: () => stop().then(() => close(server)),
  };
}

describe.each([
  { name: "PostgreSQL", missing: noPostgres, start: postgresShop },
  { name: "MariaDB", missing: noMariadb, start: mariadbShop as () => Promise<Shop> },
  { name: "MariaDB, over HTTP", missing: noMariadb, start: servedShop },
])("actions on $name", ({ missing, start }) => {
  describe.skipIf(missing)("try, confirm and cancel", () => {
    let shop: Shop;

    beforeAll(async () => {
      shop = await start();
      await shop.query("create table items (free int check (free >= 0), held int)");
    });

    afterAll(() => shop.stop());

    beforeEach(async () => {
      await shop.query("delete from items");
      await shop.query("insert into items values (100, 0)");
    });

    const startCoordinator = async (overdueMs = 60_000) => {
      const tx = createTransactions({
        name: "hold",
        decisions: memoryDecisions(systemClock),
        overdueMs,
        participants: { stock: shop.participant() },
        resolveEveryMs: 50,
      });
      await tx.start();
      return tx;
    };
    const items = async () => {
      const [{ free, held } = {}] = await shop.query("select free, held from items");
      return [free, held];
    };

    it("confirms every try when the transaction commits", async () => {
      await using tx = await startCoordinator();
      const outcome = await tx.run(async ({ stock }) => {
        await stock.try("hold", { count: 10 });
        return stock.try("hold", { count: 20 });
      });
      expect(outcome).toMatchObject({ kind: "committed", value: 30 });
      expect(await items()).toEqual([70, 0]);
    });

    it("cancels only the successful tries when the transaction fails", async () => {
      await using tx = await startCoordinator();
      const outcome = await tx.run(async ({ stock }) => {
        await stock.try("hold", { count: 10 });
        await stock.try("hold", { count: 1_000 });
      });
      expect(outcome).toMatchObject({ kind: "rejected" });
      expect(await items()).toEqual([100, 0]);
    });

    it("cancels an overdue try, and rejects a try that arrives after its cancel", async () => {
      await using first = await startCoordinator(300);
      let late: (() => void) | undefined;
      const dead = first.run(async ({ stock }) => {
        await stock.try("hold", { count: 10 });
        return new Promise<void>((resolve) => (late = resolve));
      });
      await vi.waitFor(() => expect(late).toBeDefined(), SOON);
      await vi.waitFor(async () => expect(await items()).toEqual([100, 0]), SOON);
      late!();
      expect((await dead).kind).toBe("rejected");
      expect(await items()).toEqual([100, 0]);

      const participant = shop.participant();
      const name = "quorate/hold/late/stock.1";
      await participant.finish(name, "abort");
      const tries = participant.handle(async (work) => work(await participant.begin(name)));
      await expect(tries.try("hold", { count: 10 })).rejects.toThrow(/duplicate/i);
      expect(await items()).toEqual([100, 0]);
    });

    it("confirms and cancels once, despite concurrent calls", async () => {
      const participant = shop.participant();
      const ends = [];
      for (let call = 1; call <= 20; call++) {
        const name = `quorate/hold/many/stock.${call}`;
        const tries = participant.handle(async (work) => work(await participant.begin(name)));
        await tries.try("hold", { count: 1 });
        ends.push({ name, as: call % 2 === 0 ? "commit" : "abort" } as const);
        ends.push({ name: `quorate/hold/missing/stock.${call}`, as: "abort" } as const);
      }
      const all = [...ends, ...ends, ...ends].map(({ name, as }) => participant.finish(name, as));
      expect((await Promise.allSettled(all)).filter(({ status }) => status === "rejected")).toEqual(
        [],
      );
      expect(await items()).toEqual([90, 0]);
      expect(await participant.inDoubt("quorate/hold/")).toEqual([]);
    });
  });
});

describe.skipIf(noMariadb)("an action on MariaDB", () => {
  let shop: Awaited<ReturnType<typeof mariadbShop>>;

  beforeAll(async () => {
    shop = await mariadbShop();
    await shop.query("create table items (id int primary key, n int)");
    await shop.query("insert into items values (1, 0), (2, 0)");
  });

  afterAll(() => shop.stop());

  type Db = Parameters<ReturnType<typeof mysqlHold>["try"]>[0];

  /** Runs `work` as the only action of a transaction, and returns the reason for its rejection. */
  async function rejectionOf(work: (db: Db) => Promise<unknown>): Promise<string> {
    const end = async () => {};
    const action = mysqlAction(shop.pool, { try: work, confirm: end, cancel: end });
    await using tx = createTransactions({
      name: "alone",
      decisions: memoryDecisions(systemClock),
      participants: { stock: mysql(shop.pool, { action }) },
    });
    await tx.start();
    const outcome = await tx.run(({ stock }) => stock.try("action", {}));
    return outcome.kind === "rejected" ? outcome.reason : outcome.kind;
  }

  const add = (id: number) => `update items set n = n + 1 where id = ${id}`;
  const sum = async () => Number((await shop.query("select sum(n) as sum from items"))[0]!["sum"]);

  it("commits nothing after it has caught a deadlock, whether its queries are awaited or not", async () => {
    const other = await shop.pool.getConnection();
    await other.query("start transaction");
    await other.query("update items set n = n where id = 2");
    const many = "with recursive s (n) as (select 100 union select n + 1 from s where n < 400)";
    await other.query(`insert into items ${many} select n, 0 from s`); // The larger transaction wins.
    const reason = await rejectionOf(async (db) => {
      await db.query(add(1));
      const crossed = db.query(add(2));
      void db.query("insert into items values (3, 7)").catch(() => {});
      const [locked] = await Promise.allSettled([crossed, other.query(add(1))]);
      expect(locked).toMatchObject({ reason: { code: "ER_LOCK_DEADLOCK" } });
      await db.query("insert into items values (4, 7)").catch(() => {});
    });
    await other.query("rollback");
    other.release();
    expect(reason).toContain("Deadlock found");
    expect(await sum()).toBe(0);
  });

  it("is rejected if one of its statements would end the transaction", async () => {
    expect(await rejectionOf((db) => db.query("create table made (id int)"))).toContain(
      "CREATE commits implicitly",
    );
  });

  it("lets a server without safe XA participate, but rejects plain queries on it", async () => {
    await using tx = createTransactions({
      name: "logged",
      decisions: mysqlDecisions(shop.pool),
      participants: { stock: shop.participant() as ReturnType<typeof mysql> },
    });
    await tx.start();
    expect(await tx.run(({ stock }) => (stock as Db).query(add(1)))).toMatchObject({
      kind: "rejected",
      cause: { code: "unsuitable" },
      reason: expect.stringContaining("log_bin is on"),
    });
    expect(await sum()).toBe(0);
    await expect(mysql(shop.pool).check()).rejects.toThrow("log_bin is on");
  });
});
