// Usage: exiting-script.mjs CLIENT PORT. Holds, awaits and releases locks, then closes only the client.
import { createLocks } from "@quorate/distributed-lock";

const [name, port] = [process.argv[2], Number(process.argv[3])];
const node = { host: "127.0.0.1", port };
const database = `postgres://postgres@127.0.0.1:${port}/postgres`;
const storeOf = (kind) => import(`@quorate/distributed-lock/${kind}`);

async function ioredis(create) {
  const client = create(await import("ioredis"));
  return [(await storeOf("redis")).createRedisStore(client), () => client.quit()];
}

async function nodeRedis(create) {
  const client = create(await import("redis"));
  await client.connect();
  return [(await storeOf("redis")).createRedisStore(client), () => client.close()];
}

async function postgresJs(library) {
  const { default: postgres } = await import(library);
  const sql = postgres(database);
  return [(await storeOf("postgres")).createPostgresStore(sql, {}, { postgres }), () => sql.end()];
}

const CLIENTS = {
  memory: async () => [(await storeOf("memory")).createMemoryStore(), () => {}],
  "ioredis standalone": () => ioredis(({ Redis }) => new Redis(node)),
  "ioredis Sentinel": () => ioredis(({ Redis }) => new Redis({ name: "locks", sentinels: [node] })),
  "ioredis Cluster": () => ioredis(({ Cluster }) => new Cluster([node])),
  "node-redis standalone": () => nodeRedis(({ createClient }) => createClient({ socket: node })),
  "node-redis Sentinel": () =>
    nodeRedis(({ createSentinel }) => createSentinel({ name: "locks", sentinelRootNodes: [node] })),
  "node-redis Cluster": () =>
    nodeRedis(({ createCluster }) => createCluster({ rootNodes: [{ socket: node }] })),
  "postgres.js 3": () => postgresJs("postgres-3"),
  "postgres.js 4": () => postgresJs("postgres"),
  async pg() {
    const pool = new (await import("pg")).Pool({ connectionString: database });
    return [(await storeOf("postgres")).createPostgresStore(pool), () => pool.end()];
  },
  async etcd() {
    const client = new (await import("etcd3")).Etcd3({ hosts: `http://127.0.0.1:${port}` });
    return [(await storeOf("etcd")).createEtcdStore(client), () => client.close()];
  },
  async ZooKeeper() {
    const { createClient } = (await import("node-zookeeper-client")).default;
    const connect = (sessionTimeout) => createClient(`127.0.0.1:${port}`, { sessionTimeout });
    return [(await storeOf("zookeeper")).createZooKeeperStore(connect), () => {}];
  },
  async kv() {
    const { createKvClient } = await import("@quorate/kv");
    const { createTcpTransport } = await import("@quorate/transport/tcp");
    const transport = createTcpTransport({
      nodeId: "script",
      clusterId: "locks",
      peers: { n1: node },
    });
    await transport.start();
    const client = createKvClient({ nodes: ["n1"] }, { transport });
    const close = () => client.stop().then(() => transport.stop());
    return [(await storeOf("quorate")).createQuorateStore(client), close];
  },
};

/** Resolves only if something else keeps the process alive. */
const idle = () => new Promise((resolve) => setTimeout(resolve, 50).unref());

const [store, closeClient] = await CLIENTS[name]();
const locks = createLocks(store, { ttlMs: 3_600_000 });
for (const lock of [locks.mutex("exit/mutex"), locks.semaphore("exit/semaphore", 2)]) {
  const held = await lock.acquire(lock.name === "exit/semaphore" ? { permits: 2 } : {});
  await idle();
  const waiting = lock.run(idle);
  await idle();
  await held.release();
  await waiting;
}
if (name.includes("redis")) {
  // A holder that outlives the script. The subscription to it remains after the wait.
  const { id } = await store.openSession(3_600_000);
  const place = { queue: `exit/${id}`, sessionId: id, id, role: "exclusive", metadata: "" };
  await store.join({ ...place, blockers: { roles: "any", limit: 1 } });
  await locks
    .mutex(place.queue)
    .acquire({ waitMs: 100 })
    .catch(() => {});
}
await closeClient();
console.log("done");
