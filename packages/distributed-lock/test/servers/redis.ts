import { createClient } from "redis";
import { createRedisStore } from "../../src/redis/index.ts";
import type { OpenedStore, ServerKind } from "./server.ts";
import { freePort, hasProgram, startRedis } from "@quorate/servers";

const missing = hasProgram("redis-server")
  ? undefined
  : "no redis-server (apt-get install redis-server)";

export const REDIS: ServerKind = {
  name: "Redis",
  missing,
  minTtlMs: 1_000,
  open: openStore,
  start: () => startRedis([]),
};

/** One node, which has all slots. */
export const REDIS_CLUSTER: ServerKind = {
  name: "Redis Cluster",
  hasExample: false,
  missing,
  minTtlMs: 1_000,
  open: openStore,
  start: async () => {
    const server = await startRedis([
      "--cluster-enabled",
      "yes",
      "--cluster-port",
      `${await freePort()}`,
    ]);
    const client = createClient({ url: `redis://127.0.0.1:${server.port}` });
    await client.connect();
    await client.clusterAddSlotsRange({ start: 0, end: 16_383 });
    while (!(await client.clusterInfo()).includes("state:ok"));
    client.destroy();
    return server;
  },
};

async function openStore(port: number, requestTimeoutMs = 5_000): Promise<OpenedStore> {
  const client = createClient({ url: `redis://127.0.0.1:${port}` });
  await client.connect();
  const store = createRedisStore(client, { requestTimeoutMs });
  return {
    store,
    close: async () => {
      await store.close();
      client.destroy();
    },
  };
}
