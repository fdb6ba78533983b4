import {
  freePort,
  noPostgres,
  type StartedServer,
  startPostgres,
  noPgBouncer,
  startPgBouncer,
} from "@quorate/servers";
import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import pg from "pg";
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from "vitest";
import { coordinationStoreCompliance } from "../src/compliance/index.ts";
import { createLocks } from "../src/index.ts";
import { createPostgresStore, type PostgresStoreOptions } from "../src/postgres/index.ts";
import { CuttableProxy } from "./servers/cuttable-proxy.ts";
import { exitCase } from "./servers/exit-case.ts";
import {
  type Application,
  type ClientKind,
  CLIENTS,
  configOf,
  hostsOf,
  joinQueue,
  PG,
  POSTGRES_JS_3,
  POSTGRES_JS_4,
  runAsAdmin,
} from "./servers/postgres.ts";

/** Disables the periodic checks of a wait, so that only a notification or the poller ends it. */
const NO_FALLBACK = { pollMs: 600_000 };
const EVENTUALLY = { timeout: 20_000, interval: 10 };
const STORE_BACKENDS = "FROM pg_stat_activity WHERE query LIKE '/* quorate-locks %'";

const skipped = (reason: string | undefined): string => (reason ? ` (skipped: ${reason})` : "");

describe.skipIf(noPostgres)(`PostgreSQL clients${skipped(noPostgres)}`, () => {
  let server: StartedServer;
  beforeAll(async () => {
    server = await startPostgres();
  });
  afterAll(() => server.stop());

  async function untilCount(source: string, count: number): Promise<void> {
    const read = () => runAsAdmin(server.port, `SELECT count(*)::int ${source}`);
    await vi.waitFor(async () => expect(await read()).toEqual([{ count }]), EVENTUALLY);
  }

  /** Runs `statement` in a transaction that stays open until the returned function is called. */
  async function holdLock(statement: string): Promise<() => Promise<void>> {
    const client = new pg.Client(configOf(server.port));
    await client.connect();
    await client.query(`BEGIN; ${statement}`);
    onTestFinished(() => client.end());
    return () => client.end();
  }

  describe.each(CLIENTS)("$name", (client) => {
    // `postgres-store.long.test.ts` runs the suite with pg.
    if (client !== PG) compliance(client, () => server.port);
    exitCase(client.name, () => server.port);

    it.each([1, 2])("renews, writes and releases while a pool of %i is exhausted", async (max) => {
      await using app = client.open({ port: server.port, max });
      const unlock = await holdLock("SELECT pg_advisory_xact_lock(1)");
      const blocked = () => app.query("SELECT pg_advisory_xact_lock(1)");
      const queries = Promise.all(Array.from({ length: 10 }, blocked));
      await untilCount("FROM pg_locks WHERE locktype = 'advisory' AND NOT granted", max);
      const { place, token } = await joinQueue(app.store, "exhausted");

      await runAsAdmin(server.port, `SELECT pg_terminate_backend(pid) ${STORE_BACKENDS}`);
      await untilCount(STORE_BACKENDS, 0);
      const renewal = await vi.waitFor(() => app.store.keepAlive(place.sessionId), EVENTUALLY);
      expect(renewal).toMatchObject({ ttlMs: 600_000 });
      expect(await app.store.writeRecord!(place, token, "done")).toBe("written");
      await app.store.leave(place, token);
      expect(await app.store.contenders("exhausted", 1)).toEqual([]);
      await unlock();
      await queries;
    });

    it("renews while the store's other queries are blocked", async () => {
      await using app = client.open({ port: server.port }, { requestTimeoutMs: 60_000 });
      const { id } = await app.store.openSession(60_000);
      const unlock = await holdLock("LOCK quorate_locks.records");
      const reads = Promise.all(Array.from({ length: 10 }, () => app.store.readRecord!("blocked")));
      await untilCount(`${STORE_BACKENDS} AND wait_event_type = 'Lock'`, 3);
      expect(await app.store.keepAlive(id)).toMatchObject({ ttlMs: 60_000 });
      await unlock();
      await reads;
    });

    it("listens on a direct connection, and leaves no connection open after close", async () => {
      const app = client.open({ port: server.port }, NO_FALLBACK);
      const { place, token, ref } = await joinQueue(app.store, "direct");
      const gone = app.store.whenGone("direct", ref);
      await untilCount(`${STORE_BACKENDS} AND query LIKE '%LISTEN%'`, 1);
      await app.store.leave(place, token);
      await gone;
      await app.close();
      await untilCount(STORE_BACKENDS, 0);
    });

    it("replaces a listening connection that was dropped silently, and wakes its waiters", async () => {
      const proxy = await CuttableProxy.start(server.port);
      onTestFinished(() => proxy.stop());
      await using holder = client.open({ port: server.port });
      const { place, token, ref } = await joinQueue(holder.store, "silent");
      // With `listen: true`, the listening connection is the first to open.
      const options = { ...NO_FALLBACK, requestTimeoutMs: 1_500, listen: true };
      await using waiter = client.open({ port: proxy.port }, options);
      const gone = waiter.store.whenGone("silent", ref);
      // This LISTEN is sent after the first, so the first is in effect when it returns.
      await waiter.store.whenGone("silent", "0");
      proxy.silenceOldest();
      await holder.store.leave(place, token);
      await expect(gone).resolves.toBeUndefined();
      await expect(waiter.store.whenGone("silent", "0")).resolves.toBeUndefined();
    });

    it("keeps its locks across a restart of the server", async () => {
      await using app = client.open({ port: server.port });
      const { place } = await joinQueue(app.store, "restart");
      await server.process.kill();
      await expect(app.store.keepAlive(place.sessionId)).rejects.toMatchObject({
        code: "unreachable",
      });
      await server.process.start();
      const renewal = await vi.waitFor(() => app.store.keepAlive(place.sessionId), EVENTUALLY);
      expect(renewal).toMatchObject({ ttlMs: 600_000 });
    });

    it("stores quotes, backslashes and placeholders unchanged", async () => {
      await using app = client.open({ port: server.port });
      const text = `${client.name} it's \\' '' \\\\ $1 $& $$ \\u0041 /* ; -- "é😀" \\`;
      const { place, token } = await joinQueue(app.store, text);
      await app.store.writeRecord!(place, token, text);
      expect(await app.store.readRecord!(text)).toBe(text);
      await expect(app.store.writeRecord!(place, token, "\0")).rejects.toThrow("U+0000");
    });

    it.each([
      [{ database: "missing" }, '"missing" does not exist'],
      [{ user: "stranger" }, '"stranger" does not exist'],
    ])("fails an acquisition with the server's message for %o", async (settings, text) => {
      await using app = client.open({ port: server.port, ...settings });
      await expect(createLocks(app.store).mutex("m").acquire()).rejects.toMatchObject({
        code: "refused",
        cause: { message: expect.stringContaining(text) as string },
      });
    });
  });

  describe.each([POSTGRES_JS_3, POSTGRES_JS_4])("$name with several hosts", (client) => {
    it("reaches the second host at the first attempt if the first is down", async () => {
      await using app = client.open(hostsOf([await freePort(), server.port]));
      await expect(app.store.contenders("hosts", 1)).resolves.toEqual([]);
    });

    it("reaches the second host if the first accepts connections but never responds", async () => {
      const silent = createServer((socket) => socket.on("error", () => {}).resume());
      await once(silent.listen(0, "127.0.0.1"), "listening");
      onTestFinished(() => void silent.close());
      const hosts = hostsOf([(silent.address() as AddressInfo).port, server.port]);
      await using app = client.open(hosts, { requestTimeoutMs: 500 });
      await using locks = createLocks(app.store, { onRetry: () => {} });
      // The first host would time out in postgres.js itself only after 30 s.
      const acquired = locks.mutex("hosts").run(() => "held", { waitMs: 25_000 });
      await expect(acquired).resolves.toBe("held");
    });
  });

  it("stops replacing connections whose queries stay blocked in the server", async () => {
    await using app = PG.open({ port: server.port }, { maxConnections: 1, requestTimeoutMs: 500 });
    await vi.waitFor(() => app.store.readRecord!("blocked"), EVENTUALLY);
    const unlock = await holdLock("LOCK quorate_locks.records");
    const isRejected = () =>
      expect(app.store.readRecord!("blocked")).rejects.toThrow("still blocked");
    await vi.waitFor(isRejected, EVENTUALLY);
    await untilCount(`${STORE_BACKENDS} AND wait_event_type = 'Lock'`, 2);
    await unlock();
  });

  it("runs the connect hooks of a pg.Pool on its own connections", async () => {
    const hooks: string[] = [];
    const pool = new pg.Pool({
      ...configOf(server.port),
      onConnect: () => void hooks.push("option"),
    });
    pool.on("connect", () => hooks.push("event"));
    await using store = createPostgresStore(pool);
    await store.openSession(1_000);
    expect(hooks).toEqual(["option", "event"]);
    expect(pool.totalCount).toBe(0);
  });

  it("checks one connection out of a custom pool, and leaves the other to the application", async () => {
    const pool = new pg.Pool({ ...configOf(server.port), max: 2 });
    onTestFinished(() => pool.end());
    const wrapper = { query: (text: string) => pool.query(text), connect: () => pool.connect() };
    await using store = createPostgresStore(wrapper, NO_FALLBACK);
    const { place, token, ref } = await joinQueue(store, "custom");
    const gone = store.whenGone("custom", ref);
    await Promise.all([store.keepAlive(place.sessionId), store.contenders("custom", 1)]);
    expect(pool.totalCount).toBe(1);
    await store.leave(place, token);
    await expect(gone).resolves.toBeUndefined();
  });

  describe.skipIf(noPgBouncer)(`behind PgBouncer${skipped(noPgBouncer)}`, () => {
    let pooler: StartedServer;
    beforeAll(async () => {
      pooler = await startPgBouncer(server.port, "transaction");
    });
    afterAll(() => pooler.stop());

    describe.each(CLIENTS)("in transaction mode with $name", (client) => {
      compliance(client, () => pooler.port);

      it("hands a lock over without LISTEN while the application is busy", async () => {
        const apps = [1, 2, 3].map(() => client.open({ port: pooler.port }, NO_FALLBACK));
        const busy = apps.flatMap((app) => [1, 2, 3].map(() => app.query("SELECT pg_sleep(0.2)")));
        await expectHandOvers(apps);
        await Promise.all(busy);
        for (const app of apps) await app.close();
      });

      it("fails an acquisition if PgBouncer does not know the database", async () => {
        await using app = client.open({ port: pooler.port, database: "missing" });
        const acquired = createLocks(app.store).mutex("m").acquire();
        await expect(acquired).rejects.toMatchObject({ code: "refused" });
      });
    });

    it.each<PostgresStoreOptions>([{}, { listen: true }])(
      "works in session mode with %o",
      async (options) => {
        const sessions = await startPgBouncer(server.port, "session");
        onTestFinished(() => sessions.stop());
        await using first = PG.open({ port: sessions.port }, { ...NO_FALLBACK, ...options });
        await using second = PG.open({ port: sessions.port }, { ...NO_FALLBACK, ...options });
        await expectHandOvers([first, second]);
      },
    );
  });
});

function compliance(client: ClientKind, port: () => number): void {
  coordinationStoreCompliance(`the store with ${client.name}`, async () => {
    const opened: Application[] = [];
    return {
      minTtlMs: 1_000,
      connect: async () => {
        const app = client.open({ port: port() }, NO_FALLBACK);
        opened.push(app);
        return app.store;
      },
      stop: async () => {
        for (const app of opened) await app.close();
      },
    };
  });
}

/** The sessions outlast the test, so each hand-over must come from a notification or a poll. */
async function expectHandOvers(apps: readonly Application[]): Promise<void> {
  const tokens: bigint[] = [];
  let holders = 0;
  const contend = async ({ store }: Application): Promise<void> => {
    await using locks = createLocks(store, { ttlMs: 600_000 });
    for (let round = 0; round < 5; round++) {
      await locks.mutex("handed-over").run(async ({ token }) => {
        expect(++holders).toBe(1);
        tokens.push(token);
        await store.contenders("handed-over", 1);
        holders--;
      });
    }
  };
  await Promise.all(apps.map(contend));
  expect(tokens).toEqual([...new Set(tokens)].toSorted((a, b) => Number(a - b)));
}
