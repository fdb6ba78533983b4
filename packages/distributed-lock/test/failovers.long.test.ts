import {
  freePort,
  noPostgres,
  type StartedServer,
  startPostgres,
  startStandbyOf,
} from "@quorate/servers";
import { Etcd3 } from "etcd3";
import { createClient } from "node-zookeeper-client";
import { afterEach, describe, expect, it } from "vitest";
import { createEtcdStore } from "../src/etcd/index.ts";
import { type CoordinationStore, createLocks, type HeldLock, type Locks } from "../src/index.ts";
import { createPostgresStore } from "../src/postgres/index.ts";
import { createZooKeeperStore } from "../src/zookeeper/index.ts";
import { EtcdCluster } from "./servers/etcd-cluster.ts";
import { poolOf } from "./servers/postgres.ts";
import { modeOf, startZooKeeper, ZOOKEEPER } from "./servers/zookeeper.ts";

const TTL_MS = 3_000;
/** ZooKeeper's tick. The shortest session timeout is two ticks. */
const TICK_MS = TTL_MS / 2;
const SESSIONS = 25;

let closing: (() => Promise<void> | void)[] = [];

afterEach(async () => {
  for (const close of closing.toReversed()) await close();
  closing = [];
});

const skipNote = (missing: string | undefined): string =>
  missing === undefined ? "" : `: skipped, ${missing}`;

describe.skipIf(EtcdCluster.missing !== undefined)(`etcd${skipNote(EtcdCluster.missing)}`, () => {
  it("if the leader's disk stalls, a lock has two holders only if `quorum` is false", async () => {
    const cluster = await EtcdCluster.start();
    closing.push(() => cluster.stop());
    const [leader, ...others] = await cluster.ports();
    const ada = etcdLocks([leader!]);
    const bob = etcdLocks(others);
    const held = await ada.mutex("m").acquire();
    const waiting = bob.mutex("m").acquire();
    while ((await bob.mutex("m").list()).length < 2);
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
});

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
  const servers = await Promise.all([1, 2, 3].map((id) => startZooKeeper(settings, id)));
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
  return locksOn(createEtcdStore(client));
}

function locksOn(store: CoordinationStore & { close(): Promise<void> }): Locks {
  const locks = createLocks(store, { ttlMs: TTL_MS, requestTimeoutMs: 1_000 });
  closing.push(async () => {
    await locks.stop();
    await store.close();
  });
  return locks;
}
