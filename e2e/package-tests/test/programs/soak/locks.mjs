import assert from "node:assert/strict";
import { promisify } from "node:util";
import { createLocks } from "@quorate/distributed-lock";
import { namesOf, signal } from "./steps.mjs";

const TTL = { ttlMs: 30_000 };

/** A client comes and goes. On new names, it gives up once and then waits for a lasting client. */
function churnOn(store) {
  const resident = createLocks(store, TTL);
  async function contend(visitor, name) {
    const held = await resident.mutex(name).acquire({ signal });
    assert.ok(!(await visitor.mutex(name).tryAcquire()));
    await Promise.all([visitor.mutex(name).run(() => {}), held.release()]);
    await resident.semaphore(`permits-${name}`, 2).run(() => {});
  }
  return async (id) => {
    const visitor = createLocks(store, TTL);
    await Promise.all(namesOf(id, 3).map((name) => contend(visitor, name)));
    await visitor.stop();
  };
}

export async function memory() {
  const { createMemoryStore } = await import("@quorate/distributed-lock/memory");
  return { cycle: churnOn(createMemoryStore()) };
}

export async function etcd(port) {
  const { createEtcdStore } = await import("@quorate/distributed-lock/etcd");
  const { Etcd3 } = await import("etcd3");
  const client = new Etcd3({ hosts: `http://127.0.0.1:${port}` });
  return {
    cycle: churnOn(createEtcdStore(client)),
    async onServer() {
      const { leases } = await client.leaseClient.leaseLeases();
      return leases.length + (await client.getAll().count());
    },
  };
}

export async function zookeeper(port) {
  const { createZooKeeperStore } = await import("@quorate/distributed-lock/zookeeper");
  const { default: library } = await import("node-zookeeper-client");
  const create = (sessionTimeout) => library.createClient(`127.0.0.1:${port}`, { sessionTimeout });
  const client = create(TTL.ttlMs);
  client.connect();
  const childrenOf = promisify(client.getChildren.bind(client));
  return {
    cycle: churnOn(createZooKeeperStore(create, { root: "/soak" })),
    // The store keeps an empty znode for each name, as its guide says, so this counts those below.
    async onServer() {
      const names = await childrenOf("/soak");
      const children = await Promise.all(names.map((name) => childrenOf(`/soak/${name}`)));
      return children.flat().length;
    },
  };
}

export async function redis(port) {
  const { createRedisStore } = await import("@quorate/distributed-lock/redis");
  const { createClient } = await import("redis");
  const client = await createClient({ url: `redis://127.0.0.1:${port}` }).connect();
  return { cycle: churnOn(createRedisStore(client)), onServer: () => client.dbSize() };
}

export async function postgres(port) {
  const { createPostgresStore } = await import("@quorate/distributed-lock/postgres");
  const { countRows, openPool } = await import("./postgres.mjs");
  const pool = await openPool(port);
  return {
    cycle: churnOn(createPostgresStore(pool, { failover: "none", maxConnections: 1 })),
    onServer: () => countRows(pool),
  };
}
