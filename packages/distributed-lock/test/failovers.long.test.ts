import { once } from "node:events";
import { systemClock } from "@quorate/runtime";
import {
  freePort,
  modeOf,
  noPostgres,
  type StartedServer,
  startPostgres,
  startStandbyOf,
  startZooKeeper,
} from "@quorate/servers";
import { Etcd3 } from "etcd3";
import { createClient } from "node-zookeeper-client";
import { afterEach, describe, expect, it, vi } from "vitest";
import { createEtcdStore } from "../src/etcd/index.ts";
import {
  type CoordinationStore,
  createLocks,
  type HeldLock,
  type Lock,
  type Locks,
} from "../src/index.ts";
import { createPostgresStore } from "../src/postgres/index.ts";
import { createRedisStore } from "../src/redis/index.ts";
import { createZooKeeperStore } from "../src/zookeeper/index.ts";
import { PausedClock } from "./paused-clock.ts";
import { LIBRARIES } from "./redis-clients.ts";
import { EtcdCluster } from "./servers/etcd-cluster.ts";
import { hostsOf, poolOf, POSTGRES_JS_3, POSTGRES_JS_4, runAsAdmin } from "./servers/postgres.ts";
import { REDIS, startSentinel } from "./servers/redis.ts";
import { ZOOKEEPER } from "./servers/zookeeper.ts";

const TTL_MS = 3_000;
/** ZooKeeper's tick. The shortest session timeout is two ticks. */
const TICK_MS = TTL_MS / 2;
const SESSIONS = 25;
/** Exceeds the test timeout, so that no session expires and no waiter polls. */
const HOUR_MS = 3_600_000;
const EVENTUALLY = { timeout: 60_000, interval: 20 };

let closing: (() => Promise<void> | void)[] = [];

afterEach(async () => {
  for (const close of closing.toReversed()) await close();
  closing = [];
});

const skipNote = (missing: string | undefined): string =>
  missing === undefined ? "" : `: skipped, ${missing}`;

describe.skipIf(EtcdCluster.missing !== undefined)(`etcd${skipNote(EtcdCluster.missing)}`, () => {
  it("a cluster grants no lock until its version is safe", async () => {
    const cluster = await EtcdCluster.start();
    closing.push(() => cluster.stop());
    const client = new Etcd3({ hosts: `http://127.0.0.1:${(await cluster.ports())[0]}` });
    closing.push(() => client.close());
    const status = { ...(await client.maintenance.status()), version: "3.5.12" };
    client.maintenance.status = () => Promise.resolve(status);
    const mutex = locksOn(createEtcdStore(client)).mutex("m");
    const message = expect.stringMatching(/etcd 3\.5\.12.*allowUnsafeVersion/) as string;
    for (let attempt = 0; attempt < 2; attempt++) {
      await expect(mutex.acquire()).rejects.toMatchObject({ code: "refused", message });
    }
    expect(await vi.waitFor(() => mutex.list(), EVENTUALLY)).toEqual([]);
    status.version = "3.5.13";
    expect((await mutex.acquire()).isValid).toBe(true);
  });

  it("a session ends once a single server with an unsafe version has gained a member", async () => {
    const cluster = await EtcdCluster.start();
    closing.push(() => cluster.stop());
    const client = new Etcd3({ hosts: `http://127.0.0.1:${(await cluster.ports())[0]}` });
    closing.push(() => client.close());
    const status = { ...(await client.maintenance.status()), version: "3.5.12" };
    const list = await client.cluster.memberList({});
    const others = list.members.splice(1);
    client.maintenance.status = () => Promise.resolve(status);
    client.cluster.memberList = () => Promise.resolve(list);
    await using store = createEtcdStore(client);
    const { id } = await store.openSession(600_000);
    expect(await store.keepAlive(id)).not.toBe("expired");
    list.members.push(...others);
    expect(await store.keepAlive(id)).toBe("expired");
  });

  it("if the leader's disk stalls, a lock has two holders only if `quorum` is false", async () => {
    const cluster = await EtcdCluster.start();
    closing.push(() => cluster.stop());
    const [leader, ...others] = await cluster.ports();
    const ada = etcdLocks([leader!]);
    const bob = etcdLocks(others);
    const held = await ada.mutex("m").acquire();
    const waiting = bob.mutex("m").acquire();
    await expect.poll(() => bob.mutex("m").list(), EVENTUALLY).toHaveLength(2);
    await cluster.hangLogOf(leader);
    const next = await waiting;
    const holdBoth = held.isValid && next.isValid;
    expect(holdBoth && ada.guarantees.quorum).toBe(false);
    expect(next.token).toBeGreaterThan(held.token);
  });
});

describe.skipIf(ZOOKEEPER.missing !== undefined)(`ZooKeeper${skipNote(ZOOKEEPER.missing)}`, () => {
  it("if a follower dies right after a renewal, no lock is taken over while it is valid", async () => {
    const servers = await startEnsemble();
    const modes = await Promise.all(servers.map(({ port }) => modeOf(port)));
    const follower = servers[modes.indexOf("follower")]!;
    const others = servers.filter((server) => server !== follower);
    // Different TTLs spread the renewals over a tick, so the leader rounds each one differently.
    const held: HeldLock[] = [];
    for (let at = 0; at < SESSIONS; at++) {
      const { locks } = zooKeeperLocks([follower]);
      const ttlMs = TTL_MS + (at * TICK_MS) / SESSIONS;
      held.push(await locks.mutex(`m${at}`).acquire({ ttlMs }));
    }
    const { locks: bob, store } = zooKeeperLocks(others);
    const taken = held.map(async ({ name }) => {
      await bob.mutex(name).acquire();
      return performance.now();
    });
    for (const { name } of held) while ((await store.contenders(name, 2)).length < 2);
    const renewed = held[0]!.validUntil;
    while (held[0]!.validUntil === renewed) await new Promise((next) => setImmediate(next));
    await follower.process.kill();
    const takenAt = await Promise.all(taken);
    expect(takenAt.filter((at, of) => at < held[of]!.validUntil)).toEqual([]);
    expect(held.filter(({ isValid }) => isValid)).toEqual([]);
  });
});

describe.skipIf(noPostgres !== undefined)(`PostgreSQL${skipNote(noPostgres)}`, () => {
  it("with synchronous_commit = local, a promoted standby still knows every granted lock", async () => {
    const primary = await startPostgres();
    closing.push(() => primary.stop());
    const standby = await startStandbyOf(primary.port);
    closing.push(() => standby.stop());
    const admin = poolOf(primary.port);
    await admin.query("ALTER SYSTEM SET synchronous_standby_names = '*'");
    await admin.query("ALTER SYSTEM SET synchronous_commit = local");
    await admin.query("SELECT pg_reload_conf()");
    const ada = postgresLocks(primary.port);
    const kept = await ada.mutex("kept").acquire();
    expect(ada.guarantees).toMatchObject({ fencing: true, quorum: true });

    standby.process.pause();
    const late: HeldLock[] = [];
    const acquiring = ada
      .mutex("late")
      .acquire()
      .then(
        (held) => void late.push(held),
        () => {},
      );
    const waiting = "SELECT FROM pg_stat_activity WHERE wait_event = 'SyncRep'";
    while (late.length === 0 && (await admin.query(waiting)).rowCount === 0);
    await admin.end();
    await primary.process.kill();
    standby.process.resume();
    const promoting = poolOf(standby.port);
    await promoting.query("SELECT pg_promote()");
    await promoting.end();

    const bob = postgresLocks(standby.port);
    const next = await bob.mutex("late").acquire();
    expect(late).toEqual([]);
    await bob.mutex("kept").acquire();
    expect(kept.isValid).toBe(false);
    expect(next.token).toBeGreaterThan(kept.token);
    await ada.stop();
    await acquiring;
    expect(late).toEqual([]);
  });

  it("locks recover at their next renewal from a promotion that loses writes", async () => {
    const primary = await startPostgres();
    closing.push(() => primary.stop());
    const standby = await startStandbyOf(primary.port);
    closing.push(() => standby.stop());
    const stores = [POSTGRES_JS_3, POSTGRES_JS_4].map((client) => {
      const app = client.open(hostsOf([standby.port, primary.port]), { pollMs: HOUR_MS });
      closing.push(() => app.close());
      return app.store;
    });
    // The standby is the first host, and must not serve a read that may be stale.
    await expect(stores[0]!.readRecord!("job")).rejects.toThrow("during recovery");
    await expectRecovery(stores, async (unreplicated) => {
      const [written] = await runAsAdmin(primary.port, "SELECT pg_current_wal_lsn() AS lsn");
      const replayed = `SELECT WHERE pg_last_wal_replay_lsn() >= '${String(written!["lsn"])}'`;
      await expect.poll(() => runAsAdmin(standby.port, replayed), EVENTUALLY).toHaveLength(1);
      await runAsAdmin(standby.port, "SELECT pg_promote()");
      await unreplicated();
      await primary.process.kill();
    });
  });
});

describe.skipIf(REDIS.missing !== undefined)(`Redis${skipNote(REDIS.missing)}`, () => {
  it("locks recover at their next renewal from a Sentinel failover that loses writes", async () => {
    const sentinel = await startSentinel();
    closing.push(() => sentinel.stop());
    const stores: CoordinationStore[] = [];
    for (const connects of Object.values(LIBRARIES)) {
      const opened = await connects.Sentinel(sentinel.port, "");
      const store = createRedisStore(opened.client, { pollMs: HOUR_MS });
      closing.push(async () => {
        await store.stop();
        await opened.close();
      });
      stores.push(store);
    }
    const tokens = await expectRecovery(stores, (unreplicated) => sentinel.failOver(unreplicated));
    for (const { before, after } of tokens) expect(after).toBeGreaterThan(before);
  });
});

/**
 * Each store's process releases one lock, acquires one and waits for one, and the failover loses
 * these writes. Returns the last token of the released lock before the failover, and the next one.
 */
async function expectRecovery(
  stores: readonly CoordinationStore[],
  failOver: (unreplicated: () => Promise<void>) => Promise<void>,
): Promise<readonly { before: bigint; after: bigint }[]> {
  const clock = new PausedClock(systemClock);
  const processes = await Promise.all(
    stores.map(async (store, index) => {
      const locks = createLocks(store, { ttlMs: HOUR_MS, onRetry: () => {} }, { clock });
      closing.push(() => locks.stop());
      const lock = (name: string): Lock => locks.mutex(`${name}-${index}`);
      const kept = await lock("kept").acquire();
      return { lock, kept, released: await lock("released").acquire() };
    }),
  );
  const checks: (() => Promise<{ before: bigint; after: bigint }>)[] = [];
  await failOver(async () => {
    for (const { lock, kept, released } of processes) {
      await released.release();
      const before = await lock("released").run(({ token }) => token);
      const lost = await lock("lost").acquire();
      const aborted = once(lost.signal, "abort");
      const waiting = lock("kept").acquire();
      await expect.poll(() => lock("kept").list(), EVENTUALLY).toHaveLength(2);
      checks.push(async () => {
        const again = lock("released").run(({ token }) => token);
        await aborted;
        const after = await again;
        await expect.poll(() => lock("kept").list(), EVENTUALLY).toHaveLength(2);
        await kept.check();
        await kept.release();
        await waiting;
        return { before, after };
      });
    }
  });
  for (const { lock } of processes) {
    await expect.poll(() => lock("released").list(), EVENTUALLY).toHaveLength(1);
  }
  clock.pause(HOUR_MS / 3); // The next use of each session starts its renewal.
  return Promise.all(checks.map((check) => check()));
}

function postgresLocks(port: number): Locks {
  const pool = poolOf(port);
  closing.push(() => pool.end());
  return locksOn(createPostgresStore(pool, { failover: "synchronous" }));
}

async function startEnsemble(): Promise<readonly StartedServer[]> {
  const members: string[] = [];
  for (const id of [1, 2, 3]) {
    members.push(`server.${id}=127.0.0.1:${await freePort()}:${await freePort()}`);
  }
  const settings = [`tickTime=${TICK_MS}`, "initLimit=10", "syncLimit=5", ...members];
  const servers = await Promise.all([1, 2, 3].map((id) => startZooKeeper(settings, { id })));
  closing.push(async () => {
    for (const server of servers) await server.stop();
  });
  return servers;
}

function zooKeeperLocks(servers: readonly StartedServer[]) {
  const hosts = servers.map(({ port }) => `127.0.0.1:${port}`).join(",");
  const store = createZooKeeperStore((sessionTimeout) => createClient(hosts, { sessionTimeout }));
  return { store, locks: locksOn(store) };
}

function etcdLocks(ports: readonly number[]): Locks {
  const client = new Etcd3({ hosts: ports.map((port) => `http://127.0.0.1:${port}`) });
  closing.push(() => client.close());
  return locksOn(createEtcdStore(client, { allowUnsafeVersion: true }));
}

function locksOn(store: CoordinationStore & { close(): Promise<void> }): Locks {
  const locks = createLocks(store, { ttlMs: TTL_MS, requestTimeoutMs: 1_000 });
  closing.push(async () => {
    await locks.stop();
    await store.close();
  });
  return locks;
}
