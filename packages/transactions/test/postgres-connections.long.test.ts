import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { noPgBouncer, noPostgres, startPgBouncer } from "@quorate/servers";
import pg from "pg";
import { beforeAll, beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { createTransactions, postgres, postgresDecisions } from "../src/index.ts";
import { EVENTUALLY, usePostgres } from "./postgres-server.ts";

const ADD = "update items set n = n + 1";
const LOCK_WAITS = "select count(*)::int from pg_stat_activity where wait_event_type = 'Lock'";
const PATIENT = { timeoutMs: 100_000 };

describe.skipIf(noPostgres)("PostgreSQL connections", () => {
  const server = usePostgres({ max_prepared_transactions: 50, max_connections: 150 });
  const counts = async () => [
    ...(await server.column("select n from items")),
    ...(await server.column("select n from items", "south")),
  ];
  const lockWaits = (count: number) =>
    vi.waitFor(async () => expect(await server.column(LOCK_WAITS)).toEqual([count]), EVENTUALLY);

  beforeAll(async () => {
    await server.column("create database south");
    await server.column("create schema tenant");
    for (const database of ["postgres", "south"]) {
      await server.column("create table items as select 0 as n", database);
    }
  });

  beforeEach(async () => {
    for (const name of ["postgres", "south"]) await server.column("update items set n = 0", name);
  });

  async function start(north: pg.Pool, south: pg.Pool, options: object = {}) {
    const tx = createTransactions({
      name: "shop",
      decisions: postgresDecisions(north),
      participants: { north: postgres(north), south: postgres(south) },
      ...options,
    });
    await tx.start();
    return tx;
  }

  /** Takes the only connection of a pool until the test calls the result. */
  async function occupy(pool: pg.Pool): Promise<() => void> {
    const client = await pool.connect();
    return () => client.release();
  }

  it("commits 200 transactions on a hot row, with pools of 10 used in both orders", async () => {
    await using tx = await start(server.pool(), server.pool({ database: "south" }));
    const outcomes = await Promise.all(
      Array.from({ length: 200 }, (_, index) =>
        tx.run(async (t) => {
          if (index % 2) await t.north.query("select 1");
          await t.south.query(ADD);
          await t.north.query(ADD);
        }, PATIENT),
      ),
    );
    expect(outcomes.filter(({ kind }) => kind !== "committed")).toEqual([]);
    expect(await counts()).toEqual([200, 200]);
  });

  it("commits while plain queries that wait for its lock fill both pools", async () => {
    const north = server.pool({ max: 2 });
    const south = server.pool({ database: "south", max: 2 });
    await using tx = await start(north, south);
    const plain: Promise<unknown>[] = [];
    const outcome = await tx.run(async (t) => {
      await t.south.query(ADD);
      for (let count = 0; count < 4; count++) plain.push(south.query(ADD));
      // The decision needs a connection of the other pool, whose users wait for the same row.
      for (const client of [await north.connect(), await north.connect()]) {
        plain.push(south.query(ADD).finally(() => client.release()));
      }
    }, PATIENT);
    expect(outcome.kind).toBe("committed");
    await Promise.all(plain);
    expect(await counts()).toEqual([0, 7]);
  });

  it("recovers a branch while plain queries that wait for its lock fill the pool", async () => {
    const south = server.pool({ database: "south", max: 2 });
    const north = server.pool();
    await using tx = await start(north, south, { resolveEveryMs: 50, overdueMs: 100_000 });
    await server.column(`begin; ${ADD}; prepare transaction 'quorate/shop/dead/south'`, "south");
    const plain = Array.from({ length: 4 }, () => south.query(ADD));
    await lockWaits(2);
    await postgresDecisions(north).decide(["shop/dead"], "commit dead");
    await Promise.all(plain);
    expect(await counts()).toEqual([0, 5]);
    expect(await tx.inDoubt()).toEqual([]);
  });

  it("opens extra connections with the pool's password, client class and hooks", async () => {
    const passwords: unknown[] = [];
    class Client extends pg.Client {
      constructor(config?: pg.ClientConfig) {
        super(config);
        passwords.push(config?.password);
      }
    }
    const pool = server.pool({
      max: 1,
      password: "secret",
      Client,
      onConnect: (client) => void client.query("set search_path = tenant"),
    });
    const onConnect = vi.fn<() => void>();
    pool.on("connect", onConnect);
    const participant = postgres(pool);
    await participant.check();
    const release = await occupy(pool);
    expect(await participant.inDoubt("quorate/")).toEqual([]);
    expect(passwords).toEqual(["secret", "secret"]);
    expect(onConnect).toHaveBeenCalledTimes(2);
    release();
  });

  it("warns and waits for the pool if an extra connection has another session", async () => {
    const pool = server.pool({ max: 1 });
    await pool.query("set search_path = tenant");
    const participant = postgres(pool);
    await participant.check();
    const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
    onTestFinished(() => warn.mockRestore());
    const release = await occupy(pool);
    const listed = vi.fn<() => void>();
    const listing = participant.inDoubt("quorate/").then(listed);
    await vi.waitFor(
      () => expect(JSON.stringify(warn.mock.calls)).toContain("searchPath"),
      EVENTUALLY,
    );
    expect(listed).not.toHaveBeenCalled();
    release();
    await listing;
  });

  it("works with a pool that cannot be copied", async () => {
    const wrap = (pool: pg.Pool) =>
      ({ query: pool.query.bind(pool), connect: pool.connect.bind(pool) }) as pg.Pool;
    await using tx = await start(wrap(server.pool()), wrap(server.pool({ database: "south" })));
    await tx.run((t) => Promise.all([t.north.query(ADD), t.south.query(ADD)]), PATIENT);
    expect(await counts()).toEqual([1, 1]);
  });

  it("retains the connection of a prepared branch until its signal aborts", async () => {
    const pool = server.pool();
    const participant = postgres(pool);
    const controller = new AbortController();
    await (await participant.begin("held", undefined, controller.signal)).prepare();
    expect([pool.totalCount, pool.idleCount]).toEqual([1, 0]);
    controller.abort();
    await (await participant.begin("released")).prepare();
    expect([pool.totalCount, pool.idleCount]).toEqual([1, 1]);
    for (const name of ["held", "released"]) {
      await Promise.all(Array.from({ length: 8 }, () => participant.finish(name, "commit")));
    }
    expect(await participant.inDoubt("")).toEqual([]);
  });

  async function cancelsLockWait(pool: pg.Pool): Promise<void> {
    await server.column(`begin; ${ADD}; prepare transaction 'blocker'`);
    const participant = postgres(pool);
    const controller = new AbortController();
    const branch = await participant.begin("waiter", undefined, controller.signal);
    const waiting = participant.handle((work) => work(branch)).query(ADD);
    const failed = expect(waiting).rejects.toThrow(/canceling statement|terminated/);
    await lockWaits(1);
    controller.abort();
    await failed;
    await lockWaits(0);
    await server.column("rollback prepared 'blocker'");
  }

  it("cancels the statement of an abandoned branch on the server", () =>
    cancelsLockWait(server.pool()));

  it.skipIf(noPgBouncer)("commits and cancels behind PgBouncer in transaction mode", async () => {
    const bouncer = await startPgBouncer(server.port(), "transaction");
    onTestFinished(() => bouncer.stop());
    const pool = () => server.pool({ port: bouncer.port, max: 3 });
    await cancelsLockWait(pool());
    await using tx = await start(pool(), pool());
    const add = () =>
      tx.run((t) => Promise.all([t.north.query("select"), t.south.query(ADD)]), PATIENT);
    await Promise.all(Array.from({ length: 12 }, add));
    expect(await counts()).toEqual([12, 0]);
  });

  it("gives up on a silent server, and still recovers the other one", async () => {
    let isSilent = false;
    const sockets: Socket[] = [];
    const relay = createServer((client) => {
      const onward = connect(server.port(), "127.0.0.1");
      sockets.push(client, onward);
      client.on("data", (bytes) => isSilent || onward.write(bytes)).on("error", () => {});
      onward.on("data", (bytes) => isSilent || client.write(bytes)).on("error", () => {});
    }).listen(0, "127.0.0.1");
    await once(relay, "listening");
    const south = server.pool({ database: "south", port: (relay.address() as AddressInfo).port });
    const options = { callTimeoutMs: 2_000, resolveEveryMs: 50, overdueMs: 100 };
    await using tx = await start(server.pool(), south, { ...options, onFailure: () => {} });
    const outcome = await tx.run(async (t) => {
      await t.south.query(ADD);
      isSilent = true;
    }, PATIENT);
    expect(outcome.kind).toBe("rejected");
    await server.column(`begin; ${ADD}; prepare transaction 'quorate/shop/orphan/north'`);
    await server.column(ADD);
    relay.close();
    for (const socket of sockets) socket.destroy();
    expect(await counts()).toEqual([1, 0]);
  });
});
