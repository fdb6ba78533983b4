import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { join } from "node:path";
import { noPostgres, type StartedServer, startPostgres } from "@quorate/servers";
import pg from "pg";
import { afterAll, beforeAll, beforeEach, describe, expect, it, vi } from "vitest";
import { createTransactions, postgres, postgresDecisions } from "../src/index.ts";

const PAGE = "../../../docs/reference/transactions-postgres.md";
const SOON = { timeout: 60_000, interval: 50 };

it("a server that closes a connection during the handshake does not crash the process", async () => {
  const message = (type: string, ...body: readonly (string | number)[]) => {
    const bytes = Buffer.concat(
      body.map((part) => (typeof part === "string" ? Buffer.from(`${part}\0`) : Buffer.of(part))),
    );
    const head = Buffer.alloc(5, type);
    head.writeInt32BE(4 + bytes.length, 1);
    return Buffer.concat([head, bytes]);
  };
  const welcome = [message("R", 0, 0, 0, 0), message("Z", "I".charCodeAt(0))];
  const farewell = message("E", "SFATAL", "C57P01", "Mshutting down", 0);
  const server = createServer((socket) => {
    socket
      .on("error", () => {})
      .once("data", () => socket.end(Buffer.concat([...welcome, farewell])));
  });
  await new Promise<void>((resolve) => void server.listen(0, "127.0.0.1", resolve));
  const { port } = server.address() as AddressInfo;
  const pool = new pg.Pool({ host: "127.0.0.1", port, user: "postgres" }).on("error", () => {});
  await expect(postgres(pool).check()).rejects.toThrow("connection error");
  await pool.end();
  server.close();
});

it.each([
  ["a URL", "postgres://app:secret@db/shop"],
  ["a single Client", new pg.Client({ password: "secret" })],
  ["a postgres.js client", Object.assign(() => {}, { unsafe() {}, begin() {} })],
  ["such as an ORM", { query: {}, transaction() {} }],
  ["connection options", { password: "secret" }],
  ["undefined", undefined],
])("names what was passed in place of a pool: %s", (description, pool) => {
  for (const create of [postgres, postgresDecisions]) {
    const call = () => create(pool as never);
    expect(call).toThrow(
      new RegExp(`^pool must be a Pool of the package pg, not .*${description}`),
    );
    expect(call).not.toThrow("secret");
  }
});

describe.skipIf(noPostgres)("transactions over two PostgreSQL databases", () => {
  let server: StartedServer;
  let ordersPool: pg.Pool;
  let stockPool: pg.Pool;

  beforeAll(async () => {
    server = await startPostgres({ max_prepared_transactions: 20 });
    const own = { host: "127.0.0.1", port: server.port, user: "postgres" };
    const admin = new pg.Client({ ...own, database: "postgres" });
    await admin.connect();
    await admin.query("create database stock");
    await admin.end();
    ordersPool = new pg.Pool({ ...own, database: "postgres" });
    stockPool = new pg.Pool({ ...own, database: "stock" });
    for (const pool of [ordersPool, stockPool]) {
      pool.on("error", () => {});
      await pool.query("create table accounts (id text primary key, cents int check (cents >= 0))");
    }
  });

  afterAll(async () => {
    await Promise.all([ordersPool.end(), stockPool.end()]);
    await server.stop();
  });

  beforeEach(async () => {
    for (const pool of [ordersPool, stockPool]) {
      await pool.query(
        "insert into accounts values ('ada', 100) on conflict (id) do update set cents = 100",
      );
    }
  });

  async function start(decisions = postgresDecisions(ordersPool), overdueMs = 60_000) {
    const tx = createTransactions({
      name: "shop",
      decisions,
      overdueMs,
      resolveEveryMs: 50,
      participants: { orders: postgres(ordersPool), stock: postgres(stockPool) },
    });
    await tx.start();
    return tx;
  }

  async function cents(): Promise<readonly number[]> {
    const read = async (pool: pg.Pool) =>
      (await pool.query("select cents from accounts")).rows[0].cents as number;
    return [await read(ordersPool), await read(stockPool)];
  }

  const move =
    (by: number) =>
    async (t: { orders: Pick<pg.PoolClient, "query">; stock: Pick<pg.PoolClient, "query"> }) => {
      await t.orders.query("update accounts set cents = cents - $1", [by]);
      const { rows } = await t.stock.query(
        "update accounts set cents = cents + $1 returning cents",
        [by],
      );
      return rows[0].cents as number;
    };

  it("runs the example of the reference page", async () => {
    const page = readFileSync(join(import.meta.dirname, PAGE), "utf8");
    const [, code = ""] = /```ts program\n([^]*?)```/.exec(page)!;
    const url = `postgres://postgres@127.0.0.1:${server.port}`;
    const urls = { NORTH_URL: `${url}/north`, SOUTH_URL: `${url}/south` };
    for (const name of ["north", "south"]) await ordersPool.query(`create database ${name}`);
    // Users install `quorate`, while the workspace has its packages.
    const output = execFileSync(process.execPath, ["--input-type=module-typescript"], {
      cwd: join(import.meta.dirname, ".."),
      env: { ...process.env, ...urls },
      input: code.replaceAll('"quorate/', '"@quorate/'),
    });
    expect(String(output)).toBe("committed\n");
  });

  it("commits in both databases and returns the callback's value", async () => {
    await using tx = await start();
    expect(await tx.run(move(30))).toMatchObject({ kind: "committed", value: 130 });
    expect(await cents()).toEqual([70, 130]);
  });

  it("rolls back both databases when one rejects a statement", async () => {
    await using tx = await start();
    const outcome = await tx.run(move(101));
    expect(outcome).toMatchObject({
      kind: "rejected",
      reason: expect.stringContaining("accounts_cents_check"),
    });
    expect(await cents()).toEqual([100, 100]);
  });

  it("rejects with the error of a query that the callback caught", async () => {
    await using tx = await start();
    for (const broken of ["orders", "stock"] as const) {
      const outcome = await tx.run(async (t) => {
        await move(1)(t);
        await t[broken].query("select 1 / 0").catch(() => {});
      });
      expect(outcome).toMatchObject({
        kind: "rejected",
        reason: expect.stringContaining("division by zero"),
        cause: { code: "22012" },
      });
    }
    expect(await cents()).toEqual([100, 100]);
  });

  it("commits an ID at most once under concurrent runs", async () => {
    await using tx = await start();
    const outcomes = await Promise.all(
      Array.from({ length: 5 }, () => tx.run(move(10), { id: "order-1" })),
    );
    expect(outcomes.filter(({ kind }) => kind === "committed")).toHaveLength(1);
    expect(await tx.run(move(10), { id: "order-1" })).toEqual({ kind: "repeated", id: "order-1" });
    expect(await cents()).toEqual([90, 110]);
    expect(await tx.outcome("order-1")).toBe("committed");
    expect(await tx.outcome("order-2")).toBe("rejected");
    expect(await tx.run(move(10), { id: "order-2" })).toMatchObject({ kind: "rejected" });
  });

  it("waits for queries that the callback does not await, and rejects later ones", async () => {
    await using tx = await start();
    let late: (() => Promise<unknown>) | undefined;
    const outcome = await tx.run(async (t) => {
      late = () => t.orders.query("update accounts set cents = 0");
      void t.stock
        .query("select pg_sleep(0.1)")
        .then(() => t.stock.query("update accounts set cents = 7"));
      await t.orders.query("update accounts set cents = 6");
    });
    expect(outcome.kind).toBe("committed");
    expect(await cents()).toEqual([6, 7]);
    await expect(late!()).rejects.toMatchObject({ code: "over" });
  });

  it("commits a dead process's branch if it has a decision, and otherwise rolls it back", async () => {
    const names = ["quorate/shop/lost/stock", "quorate/shop/kept/stock"];
    for (const [at, name] of names.entries()) {
      const client = await stockPool.connect();
      await client.query("begin");
      await client.query("insert into accounts values ($1, 1)", [name]);
      await client.query(`prepare transaction '${names[at]}'`);
      client.release();
    }
    const decisions = postgresDecisions(ordersPool);
    await decisions.start();
    await decisions.decide(["shop/kept"], "commit kept");
    await using tx = await start(decisions, 500);
    await vi.waitFor(async () => expect(await tx.inDoubt()).toEqual([]), SOON);
    const { rows } = await stockPool.query("select id from accounts where id <> 'ada'");
    expect(rows).toEqual([{ id: "quorate/shop/kept/stock" }]);
    expect(await tx.outcome("lost")).toBe("rejected");
    await stockPool.query("delete from accounts where id <> 'ada'");
  });

  it("stores quotes and backslashes in a decision that commits with a branch", async () => {
    const [key, decision] = ["shop/o'clock\\", "commit'); drop table accounts; --\\'ü"];
    const decisions = postgresDecisions(ordersPool);
    await decisions.start();
    const branch = await postgres(ordersPool).begin("quorate/shop/odd/orders");
    expect(await decisions.commitWith(branch)!([key], decision)).toBe(decision);
    expect(await decisions.find([key])).toBe(decision);
  });

  it("rolls back everything when a connection breaks, without crashing the process", async () => {
    await using tx = await start();
    const outcome = await tx.run(async (t) => {
      await move(5)(t);
      const { rows } = await t.stock.query("select pg_backend_pid() as pid");
      await ordersPool.query("select pg_terminate_backend($1)", [rows[0].pid]);
    });
    expect(outcome.kind).toBe("rejected");
    expect(await cents()).toEqual([100, 100]);
  });
});
