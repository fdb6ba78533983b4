import { execFile } from "node:child_process";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { noPostgres, type StartedServer, startPostgres } from "@quorate/servers";
import { drizzle } from "drizzle-orm/node-postgres";
import knex from "knex";
import pg from "pg";
import Cursor from "pg-cursor";
import { DataSource } from "typeorm";
import { afterAll, beforeAll, beforeEach, describe, expect, it } from "vitest";
import {
  bindKnex,
  bindTypeorm,
  createTransactions,
  OUTBOX_TABLE,
  postgres,
  postgresAction,
  postgresDecisions,
  postgresOutbox,
  postgresUndo,
  prismaClients,
} from "@quorate/transactions";
import * as orms from "./orms.ts";
import type { App, Db } from "./orms.ts";

const PACKAGE = join(import.meta.dirname, "..");
const ROOT = join(PACKAGE, "../..");
const POOL_SIZE = 4;
const RAISE_CONFLICT = "do $$ begin raise serialization_failure; end $$";

/** Existing type arguments and hand-written handles must compile too. */
const TYPE_CHECKS = `
import { drizzle } from "drizzle-orm/node-postgres";
import type pg from "pg";
import * as q from "@quorate/transactions";
import { pool } from "./shop.ts";
type Query = pg.Pool["query"];
const action = q.postgresAction(pool, {
  try: async (db, id: number) => (await drizzle({ client: db }).execute("select 1"), id),
  confirm: async () => {},
  cancel: async () => {},
});
const own: q.PostgresHandle<Query> = { query: pool.query };
const id: number = await action.try(own, 1);
const old: q.Participant<q.PostgresHandle<Query>> = q.postgres<Query>(pool);
const withActions = q.postgres<Query, { action: typeof action }>(pool, { action });
const undo: q.PostgresUndo<Query> = q.postgresUndo<Query>(pool);
const participants = { a: q.postgres(pool, { action }), b: q.postgresUndo(pool) };
await q.createTransactions({ name: "a", decisions: q.postgresDecisions(pool), participants }).run(
  async (t) => [drizzle({ client: t.a }), drizzle({ client: t.b }), await t.a.try("action", 1)],
);`;

const fail = (): Promise<never> => Promise.reject(new Error("declined"));
const ignore = (): void => {};

function createShop(pool: pg.Pool, ledger: pg.Pool) {
  const insert = postgresAction(pool, {
    try: (db, statements: string[]) => Promise.all(statements.map((each) => db.query(each))),
    confirm: async () => {},
    cancel: async () => {},
  });
  return createTransactions({
    name: "shop",
    decisions: postgresDecisions(ledger),
    participants: {
      orders: postgres(pool, { insert }),
      undone: postgresUndo(pool),
      ledger: postgres(ledger),
    },
  });
}

describe.skipIf(noPostgres)("inner transactions on PostgreSQL", () => {
  let server: StartedServer;
  let url: string;
  let directory: string;
  let pool: pg.Pool;
  let ledger: pg.Pool;
  let tx: ReturnType<typeof createShop>;
  let app: App;
  let createPrisma: (pool: pg.Pool) => any;

  beforeAll(async () => {
    directory = await mkdtemp(join(PACKAGE, ".data-orms-"));
    server = await startPostgres({ max_prepared_transactions: 50 });
    createPrisma = await orms.generatePrisma(directory);
    url = `postgres://postgres@127.0.0.1:${server.port}/postgres`;
    pool = new pg.Pool({ connectionString: url, max: POOL_SIZE }).on("error", ignore);
    await pool.query("create database ledger");
    ledger = new pg.Pool({ connectionString: url.replace(/postgres$/, "ledger") });
    ledger.on("error", ignore);
    await pool.query(orms.TABLES);
    await ledger.query(orms.TABLES);
    await postgresUndo(pool).guard("orders");
    const entities = [orms.Order, orms.Line, orms.ActiveOrderSchema];
    app = {
      knex: knex({ client: "pg", connection: url }),
      dataSource: await new DataSource({ type: "postgres", url, entities }).initialize(),
      prismaIn: prismaClients(createPrisma),
    };
    tx = createShop(pool, ledger);
    await tx.start();
  });

  afterAll(async () => {
    await rm(directory, { recursive: true });
    await tx.stop();
    await Promise.all([pool.end(), ledger.end(), app.knex.destroy(), app.dataSource.destroy()]);
    await server.stop();
  });

  beforeEach(async () => {
    for (const each of [pool, ledger]) await each.query("delete from lines; delete from orders");
  });

  async function ids(from = pool, table = "orders"): Promise<number[]> {
    return (await from.query(`select id from ${table} order by id`)).rows.map(({ id }) => id);
  }

  describe.each(Object.keys(orms.ORMS))("%s", (name) => {
    const bind = (handle: pg.Pool): Promise<Db> => orms.ORMS[name]!(app, handle);
    const run = (work: (db: Db) => Promise<unknown>) =>
      tx.run(async (t) => work(await bind(t.orders)));

    it("commits in both databases, and nothing is visible before", async () => {
      const outcome = await tx.run(async (t) => {
        const db = await bind(t.orders);
        await db.insert(1);
        await db.transaction((inner) => inner.insert(2));
        await (await bind(t.ledger)).transaction((inner) => inner.insert(3));
        return [await db.has(2), await ids(), await ids(ledger)];
      });
      expect(outcome).toMatchObject({ kind: "committed", value: [true, [], []] });
      expect([await ids(), await ids(ledger)]).toEqual([[1, 2], [3]]);
    });

    it.each(["orders", "undone"] as const)("rolls back an inner commit in %s", async (key) => {
      const outcome = await tx.run(async (t) => {
        await (await bind(t[key])).transaction((inner) => inner.insert(1));
        // This participant cannot commit.
        await t.ledger.query("select 1 / 0").catch(ignore);
      });
      expect(outcome).toMatchObject({ kind: "rejected", cause: { code: "22012" } });
      expect(await ids()).toEqual([]);
    });

    it("continues after a caught inner rollback or a failed query inside it", async () => {
      const outcome = await run(async (db) => {
        await db.insert(1);
        await db.transaction((inner) => inner.insert(2).then(fail)).catch(ignore);
        await db.transaction((inner) => inner.raw("select 1 / 0")).catch(ignore);
        await db.insert(3);
      });
      expect(outcome).toMatchObject({ kind: "committed" });
      expect(await ids()).toEqual([1, 3]);
    });

    it("reports an inner commit as failed if an error inside it was swallowed", async () => {
      const outcome = await run(async (db) => {
        const swallowing = db.transaction(async (inner) => {
          await inner.insert(1);
          await inner.raw("select 1 / 0").catch(ignore);
        });
        await expect(swallowing).rejects.toThrow(
          name === "Prisma 8"
            ? "Transaction commit failed"
            : /transaction is aborted|Failed query: commit/,
        );
        await db.insert(2);
      });
      expect(outcome).toMatchObject({ kind: "committed" });
      expect(await ids()).toEqual([2]);
    });

    it("gives the database's message as the reason, without parameter values", async () => {
      await pool.query("alter table orders add constraint small check (id < 1000)");
      const outcome = await run((db) => db.insert(4711));
      await pool.query("alter table orders drop constraint small");
      const message = 'new row for relation "orders" violates check constraint "small"';
      // Knex puts the statement, with placeholders, before the message.
      const statement = name === "Knex" ? "insert .* - " : "";
      const reason = expect.stringMatching(`^rolled back: ${statement}${message}$`);
      expect(outcome).toMatchObject({ kind: "rejected", reason });
      expect(outcome).toMatchObject({ reason: expect.not.stringMatching(/4711|soup/) });
    });

    it("nests twice", async () => {
      const outcome = await run((db) =>
        db.transaction(async (first) => {
          await first.insert(1);
          await first.transaction(async (second) => {
            await second.insert(2);
            await second.transaction((third) => third.insert(3).then(fail)).catch(ignore);
          });
          await first.insert(4);
        }),
      );
      expect(outcome).toMatchObject({ kind: "committed" });
      expect(await ids()).toEqual([1, 2, 4]);
    });

    it("rolls back one of several concurrent inner transactions, and only that", async () => {
      const outcome = await run((db) =>
        Promise.all([
          db.transaction((inner) => inner.insert(1).then(() => inner.insert(2))),
          db.transaction((inner) => inner.insert(3).then(fail)).catch(ignore),
          db.insert(4),
          db.insert(5),
        ]),
      );
      expect(outcome).toMatchObject({ kind: "committed" });
      expect(await ids()).toEqual([1, 2, 4, 5]);
    });

    it("does not deadlock when an inner transaction uses the root object", async () => {
      const outcome = await run((db) =>
        db.transaction(async (inner) => {
          await inner.insert(1);
          await db.insert(2);
        }),
      );
      expect(outcome).toMatchObject({ kind: "committed" });
      expect(await ids()).toEqual([1, 2]);
    });

    it("rejects everything if an inner rollback would discard another write", async () => {
      const outcome = await run(async (db) => {
        const discarding = db.transaction(async (inner) => {
          await inner.insert(1);
          await db.insert(2);
          await fail();
        });
        await discarding.catch(ignore);
      });
      expect(outcome).toMatchObject({ kind: "rejected", cause: { code: "unsuitable" } });
      expect(await ids()).toEqual([]);
    });

    it("honors an isolation level before the first query, and rejects it later", async () => {
      const first = await tx.run(async (t) => {
        // Prisma 8 starts with a query of its own, so the level must be set before that.
        if (name === "Prisma 8")
          await t.orders.query("set transaction isolation level serializable");
        await (await bind(t.orders)).transaction((inner) => inner.insert(1), true);
        return (await t.orders.query("show transaction_isolation")).rows;
      });
      expect(first).toMatchObject({ value: [{ transaction_isolation: "serializable" }] });
      const late = await run(async (db) => {
        await db.insert(2);
        await db.transaction((inner) => inner.insert(3), true).catch(ignore);
      });
      expect(late).toMatchObject({ kind: "rejected", reason: expect.stringMatching(/isolation/) });
      expect(await ids()).toEqual([1]);
    });

    it("keeps concurrent transactions apart", async () => {
      const all = Array.from({ length: 5 * POOL_SIZE }, (_, id) => id);
      const seen: boolean[] = [];
      await Promise.all(
        all.map((id) =>
          run(async (db) => {
            await db.transaction((inner) => inner.insert(id));
            seen.push(await db.has(id));
            if (id % 2 === 1) await fail();
          }),
        ),
      );
      expect(seen).toEqual(all.map(() => true));
      expect(await ids()).toEqual(all.filter((id) => id % 2 === 0));
    });

    it("is retried after a conflict", async () => {
      let attempts = 0;
      const outcome = await tx.run(
        async (t) => {
          const db = await bind(t.orders);
          await db.insert(++attempts);
          if (attempts === 1) await db.raw(RAISE_CONFLICT);
          if (attempts === 2) await db.transaction((inner) => inner.raw(RAISE_CONFLICT));
        },
        { retries: 2 },
      );
      expect(outcome).toMatchObject({ kind: "committed" });
      expect(await ids()).toEqual([3]);
    });

    it("fails with `over` after the end, even while another transaction runs", async () => {
      let stale!: Db;
      await run(async (db) => void (stale = db));
      const outcome = await run(async () => {
        for (const call of [stale.insert(1), stale.transaction((db) => db.insert(2))].map((each) =>
          each.catch((error) => error.cause?.code ?? error.code ?? error.name),
        )) {
          // After the first failure, Prisma 8 reports an error of its own without a cause.
          expect(await call).toBeOneOf(
            name === "Prisma 8" ? ["over", "SqlConnectionError"] : ["over"],
          );
        }
      });
      expect(outcome).toMatchObject({ kind: "committed" });
      expect(await ids()).toEqual([]);
    });
  });

  it("Knex applies its searchPath to the branch only", async () => {
    await pool.query("create schema other; create table other.orders (id int)");
    const other = knex({ client: "pg", searchPath: ["other"] });
    await tx.run(async (t) => bindKnex(other, t.orders)("orders").insert({ id: 1 }));
    expect([await ids(), await ids(pool, "other.orders")]).toEqual([[], [1]]);
  });

  describe("Knex instances in one branch", () => {
    const bound = (t, ...paths) =>
      paths.map((searchPath) => bindKnex(knex({ client: "pg", searchPath }), t.orders));
    const insert = (db, id) => db("orders").insert({ id, item: "soup" });
    const declined = (db, work) =>
      expect(
        db.transaction(async (trx) => {
          await work(trx);
          throw new Error("declined");
        }),
      ).rejects.toThrow("declined");
    beforeEach(() =>
      pool.query(`drop schema if exists second cascade; create schema second;
        create table second.orders (id int, item text)`),
    );

    it.each([
      ["in turn", async (one, two) => [await insert(two, 4), await insert(one, 3)]],
      ["concurrently", (one, two) => Promise.all([insert(one, 3), insert(two, 4)])],
      [
        "in each other's inner transactions",
        (one, two) => two.transaction(async (trx) => [await insert(one, 3), await insert(trx, 4)]),
      ],
      [
        "after a rollback",
        async (one, two) => {
          await declined(one, (trx) => insert(trx, 5));
          return [await insert(one, 3), await insert(two, 4)];
        },
      ],
      [
        "after the application's own rollback",
        async (one, two) => {
          await two.raw("savepoint own");
          await expect(one.raw("select 1 / 0")).rejects.toThrow("division by zero");
          await one.raw("rollback to savepoint own; release savepoint own");
          return [await insert(one, 3), await insert(two, 4)];
        },
      ],
      [
        "after a rollback of the other instance's failure",
        async (one, two) => {
          await two.raw("savepoint own");
          await expect(one.raw("select 1 / 0")).rejects.toThrow("division by zero");
          await two.raw("rollback to savepoint own; release savepoint own");
          return [await insert(one, 3), await insert(two, 4)];
        },
      ],
      [
        "after a nested transaction has failed",
        async (one, two) => {
          await one.transaction(async (trx) => {
            const nested = trx.transaction((inner) => inner.raw("select 1 / 0"));
            await expect(nested).rejects.toThrow("division by zero");
            await insert(trx, 3);
          });
          await insert(two, 4);
        },
      ],
    ])("each use their own searchPath %s", async (_, work) => {
      const outcome = await tx.run(async (t) => {
        const [one, two] = bound(t, "public", "second");
        await insert(one, 1);
        await insert(two, 2);
        await work(one, two);
      });
      expect(outcome).toMatchObject({ kind: "committed" });
      expect(await ids()).toEqual([1, 3]);
      expect(await ids(pool, "second.orders")).toEqual([2, 4]);
    });

    it.each(["public", "third"])("keep a path that the application sets after %s", async (path) => {
      await tx.run(async (t) => {
        const [one, two] = bound(t, "public", path);
        await insert(one, 1);
        await two.raw("set local search_path to second");
        await insert(path === "public" ? one : two, 2);
      });
      expect([await ids(), await ids(pool, "second.orders")]).toEqual([[1], [2]]);
    });
  });

  it("TypeORM loads lazy relations inside the transaction", async () => {
    const outcome = await tx.run(async (t) => {
      const db = bindTypeorm(app.dataSource, t.orders);
      const created = db.getRepository(orms.Order).create({ id: 1, item: "soup" });
      await db.manager.insert(orms.Order, { id: 1, item: "soup" });
      await db.manager.save(orms.Line, { id: 7, order: { id: 1 } });
      const found = await db.manager.findOneByOrFail(orms.Order, { id: 1 });
      const inner = await db.transaction((each) => each.findOneByOrFail(orms.Order, { id: 1 }));
      const repository = db.manager.withRepository(app.dataSource.getRepository(orms.Order));
      const rebound = await repository.findOneByOrFail({ id: 1 });
      expect(await (await repository.findOneByOrFail({ id: 1 })).lines).toEqual([{ id: 7 }]);
      await db.destroy();
      return [found, inner, created, rebound];
    });
    if (outcome.kind !== "committed") throw new Error(JSON.stringify(outcome));
    for (const order of outcome.value) {
      await expect(async () => order.lines).rejects.toMatchObject({ code: "over" });
    }
    expect(await app.dataSource.manager.count(orms.Line)).toBe(1);
  });

  describe("a TypeORM entity with Active Record methods", () => {
    const { ActiveOrder } = orms;
    const items = async () =>
      (await pool.query("select item from orders order by id")).rows.map(({ item }) => item);
    const load = (db: DataSource) => db.manager.findOneByOrFail(ActiveOrder, { id: 1 });
    const SOURCES: Record<string, (db: DataSource) => Promise<orms.ActiveOrder>> = {
      loaded: load,
      queried: (db) => db.createQueryBuilder(ActiveOrder, "o").getOneOrFail(),
      "loaded in an inner transaction": (db) =>
        db.transaction((inner) => inner.findOneByOrFail(ActiveOrder, { id: 1 })),
      created: async (db) => db.getRepository(ActiveOrder).create({ id: 1 }),
      saved: (db) => db.manager.save(Object.assign(new ActiveOrder(), { id: 1, item: "rice" })),
    };
    beforeEach(async () => void (await pool.query("insert into orders values (1, 'soup')")));

    it.each(Object.keys(SOURCES))("takes part in the transaction if it was %s", async (source) => {
      for (const key of ["orders", "undone"] as const) {
        const outcome = await tx.run(async (t) => {
          const order = await SOURCES[source]!(bindTypeorm(app.dataSource, t[key]));
          await Object.assign(order, { item: "tea" }).save();
          await order.reload();
          expect([order.item, await items()]).toEqual(["tea", ["soup"]]);
          await order.remove();
          await fail();
        });
        expect(outcome).toMatchObject({ reason: "rolled back: declined" });
        expect(await items()).toEqual(["soup"]);
      }
    });

    it("rolls back with its inner transaction, and commits with the branch", async () => {
      const outcome = await tx.run(async (t) => {
        const db = bindTypeorm(app.dataSource, t.orders);
        const inner = db.transaction(async (manager) => {
          await manager.create(ActiveOrder, { id: 2, item: "rice" }).save();
          await fail();
        });
        await inner.catch(ignore);
        await Object.assign(await load(db), { item: "tea" }).save();
      });
      expect([outcome.kind, await items()]).toEqual(["committed", ["tea"]]);
    });

    it.each([true, false])("uses the pool after the callback (commit: %s)", async (commits) => {
      let order!: orms.ActiveOrder;
      await tx.run(async (t) => {
        order = await load(bindTypeorm(app.dataSource, t.orders));
        if (!commits) await fail();
      });
      await Object.assign(order, { item: "tea" }).save();
      await ActiveOrder.insert({ id: 2, item: "rice" });
      expect(await items()).toEqual(["tea", "rice"]);
    });

    it("cannot be saved by a callback that continues after its timeout", async () => {
      let order!: orms.ActiveOrder;
      const work = (t: { orders: pg.Pool }) => {
        const db = bindTypeorm(app.dataSource, t.orders);
        order = db.manager.create(ActiveOrder, { id: 1, item: "tea" });
        return new Promise(ignore);
      };
      expect(await tx.run(work, { timeoutMs: 1 })).toMatchObject({ kind: "rejected" });
      await expect(order.save()).rejects.toMatchObject({ code: "over" });
      expect(await items()).toEqual(["soup"]);
    });
  });

  it.each(["pessimistic_write", "pessimistic_read", "for_no_key_update", "for_key_share"] as const)(
    "TypeORM holds a lock of the mode %s until the branch ends",
    async (mode) => {
      await pool.query("insert into orders values (1, 'soup'), (2, 'tea'), (3, 'rice'), (4, '')");
      const unlocked = async () =>
        (await pool.query("select id from orders order by id for update skip locked")).rows;
      const outcome = await tx.run(async (t) => {
        const db = bindTypeorm(app.dataSource, t.orders);
        const repository = db.getRepository(orms.Order);
        await repository.findOne({ where: { id: 1 }, lock: { mode } });
        await repository.createQueryBuilder().setLock(mode).clone().where({ id: 2 }).getMany();
        const { manager } = db.createQueryRunner();
        await manager.findAndCount(orms.Order, { where: { id: 3 }, lock: { mode } });
        // `save()` still has its savepoint, so the branch survives this violation.
        await manager.save(orms.Line, { id: 7, order: { id: 9 } }).catch(ignore);
        return unlocked();
      });
      expect(outcome).toMatchObject({ kind: "committed", value: [{ id: 4 }] });
      expect(await unlocked()).toHaveLength(4);
    },
  );

  it("an outbox stores messages in the ORMs' own transactions", async () => {
    const outbox = postgresOutbox(pool, { deliver: async () => {} });
    await pool.query(OUTBOX_TABLE);
    const prisma = createPrisma(pool);
    const prisma8 = orms.createPrisma8(pool);
    const transactions: Record<string, (work: (db: any) => Promise<void>) => Promise<unknown>> = {
      Drizzle: (work) => drizzle({ client: pool }).transaction((db) => db.transaction(work)),
      Prisma: (work) => prisma.$transaction(work, { maxWait: 60_000, timeout: 60_000 }),
      "Prisma 8": (work) => prisma8.transaction(work),
      TypeORM: (work) => app.dataSource.transaction(work),
      bound: (work) => tx.run((t) => work(drizzle({ client: t.orders }))),
    };
    const body = { at: new Date(1), text: "it's" };
    for (const [topic, transaction] of Object.entries(transactions)) {
      await transaction((db) => outbox.put(db, topic, "lost").then(fail)).catch(ignore);
      await transaction((db) => outbox.put(db, topic, body));
    }
    for (const db of [
      prisma,
      prisma8,
      drizzle({ client: pool }),
      app.dataSource,
      app.knex,
      undefined,
    ]) {
      await expect(outbox.put(db, "wrong", 1)).rejects.toMatchObject({ code: "invalid-option" });
    }
    const expected = Object.keys(transactions).map((topic) => ({ topic, body }));
    expect(await outbox.pending()).toMatchObject(expected);
  });

  it.each([true, false])("Prisma's nested writes and batches are atomic (%s)", async (commits) => {
    await tx.run(async (t) => {
      const db = await app.prismaIn(t.orders);
      await db.order.create({ data: { id: 1, item: "soup", lines: { create: [{ id: 7 }] } } });
      await db.$transaction([2, 3].map((id) => db.order.create({ data: { id, item: "tea" } })));
      const duplicate = { id: 4, item: "tea", lines: { create: [{ id: 7 }] } };
      await db.order.create({ data: duplicate }).catch(ignore);
      if (!commits) await fail();
    });
    expect([await ids(), await ids(pool, "lines")]).toEqual(commits ? [[1, 2, 3], [7]] : [[], []]);
  });

  it("Prisma clients are reused, and a model's conflict is retried", async () => {
    let created = 0;
    const prismaIn = prismaClients((each: pg.Pool) => (created++, createPrisma(each)));
    await pool.query("insert into orders values (1, '')");
    const append = () =>
      tx.run(
        async (t) => {
          await t.orders.query("set transaction isolation level repeatable read");
          const db = await prismaIn(t.orders);
          const { item } = await db.order.findUnique({ where: { id: 1 } });
          await db.order.update({ where: { id: 1 }, data: { item: `${item}x` } });
        },
        { retries: 50 },
      );
    await Promise.all(Array.from({ length: 12 }, append));
    expect((await pool.query("select item from orders")).rows).toEqual([{ item: "x".repeat(12) }]);
    expect(created).toBeLessThanOrEqual(POOL_SIZE);
  });

  it("adapters reject what would run outside the transaction", async () => {
    const invalid = { code: "invalid-option" };
    expect(() => bindKnex(app.knex, pool)).toThrow("needs the handle");
    expect(() => bindTypeorm(app.dataSource, pool)).toThrow("needs the handle");
    await expect(app.prismaIn(pool)).rejects.toMatchObject(invalid);
    const wrong = [
      prismaClients(() => createPrisma(pool)),
      prismaClients((each: pg.Pool) => createPrisma(each).$extends({})),
      (handle: pg.Pool) => new pg.Pool(handle as pg.PoolConfig),
    ];
    for (const bind of wrong) {
      expect(await tx.run(async (t) => bind(t.orders))).toMatchObject({ cause: invalid });
    }
  });

  it.each([
    "commit",
    "rollback",
    "begin",
    "commit and chain",
    "prepare transaction 'mine'",
    "select 1; commit",
  ])("a caught or unmatched `%s` rejects the transaction", async (statement) => {
    for (const key of ["orders", "undone", "ledger"] as const) {
      const outcome = await tx.run(async (t) => {
        await t[key].query("insert into orders values (1, 'soup')");
        await t[key].query(statement).catch(ignore);
      });
      expect(outcome).toMatchObject({ kind: "rejected", cause: { code: "unsuitable" } });
    }
    const statements = ["insert into orders values (1, 'soup')", statement];
    const tried = await tx.run((t) => t.orders.try("insert", statements));
    expect(tried).toMatchObject({ kind: "rejected", cause: { code: "unsuitable" } });
    expect([await ids(), await ids(ledger)]).toEqual([[], []]);
  });

  it("READ ONLY lasts as long as the inner transaction", async () => {
    const outcome = await tx.run(async ({ orders }) => {
      const query = (sql: string) => orders.query(sql);
      for (const end of ["commit", "rollback"]) {
        await query("begin read only");
        const { rows } = await query("show transaction_read_only");
        expect(rows).toEqual([{ transaction_read_only: "on" }]);
        await query(end);
      }
      await query("insert into orders values (1, 'soup')");
    });
    expect(outcome).toMatchObject({ kind: "committed" });
  });

  it("accepts all call forms of pg's query", async () => {
    const text = "select $1::int as n";
    let stale!: pg.Pool;
    const outcome = await tx.run(async ({ orders }) => {
      stale = orders;
      const types = { getTypeParser: () => (value: string) => `#${value}` };
      const config = await orders.query({ text, values: [1], rowMode: "array", types });
      const named = await orders.query({ name: "named", text }, [2]);
      const called = await new Promise((resolve) => {
        orders.query(text, [3], (_error, result) => resolve(result.rows));
      });
      const configured = await new Promise((resolve) => {
        const callback = (_error: unknown, result: pg.QueryResult) => resolve(result.rows);
        void orders.query({ text, values: [4], callback } as pg.QueryConfig);
      });
      const cursor = orders.query(new Cursor(text, [5]));
      const read = await cursor.read(1);
      await cursor.close();
      return [config.rows, named.rows, called, configured, read].flat();
    });
    expect(outcome).toMatchObject({ value: [["#1"], { n: 2 }, { n: 3 }, { n: 4 }, { n: 5 }] });
    const over = { code: "over" };
    await expect(stale.query(new Cursor("select 1")).read(1)).rejects.toMatchObject(over);
    expect(await new Promise((resolve) => stale.query("select 1", resolve))).toMatchObject(over);
    const hidden = await tx.run((t) => t.orders.query(new Cursor("commit")).read(1));
    expect(hidden).toMatchObject({ kind: "rejected", cause: { code: "unsuitable" } });
  });

  it("the documented examples compile in strict TypeScript and commit", async () => {
    const page = await readFile(join(ROOT, "docs/reference/transactions-orms.md"), "utf8");
    const [shop = "", ...examples] = [...page.matchAll(/```ts fragment\n(import [^]*?)```/g)].map(
      ([, code]) => code!.replaceAll('"quorate/', '"@quorate/'),
    );
    const imports = examples.map((_, at) => `await import("./example-${at}.ts");`);
    const files = {
      ...Object.fromEntries(examples.map((code, at) => [`example-${at}.ts`, code])),
      "shop.ts": shop,
      "contract.ts": 'export { contract } from "../test/prisma-contract.ts";',
      "types.ts": TYPE_CHECKS,
      "main.ts": `import { pool, tx } from "./shop.ts";
        ${imports.join("\n")} await tx.stop(); await pool.end();`,
      "tsconfig.json": JSON.stringify({
        extends: join(ROOT, "tsconfig.json"),
        compilerOptions: { noPropertyAccessFromIndexSignature: false, noUnusedLocals: false },
        include: ["*.ts"],
      }),
    };
    for (const [name, code] of Object.entries(files)) await writeFile(join(directory, name), code);
    const execute = (command: string, ...args: string[]) =>
      promisify(execFile)(command, args, {
        cwd: ROOT,
        env: { ...process.env, ORDERS_URL: url },
      }).then(
        ({ stdout }) => stdout,
        (error) => `${error.message}${error.stdout}`,
      );
    const tsc = join(ROOT, "node_modules/.bin/tsc");
    expect(await execute(tsc, "--checkers", "1", "-p", directory)).toBe("");
    const output = await execute(process.execPath, join(directory, "main.ts"));
    expect(output).toBe("committed\n".repeat(6));
    expect(await ids()).toHaveLength(7);
  });
});
