import { Cluster, Redis } from "ioredis";
import { Cluster as Cluster5, Redis as Redis5 } from "ioredis-5";
import { createClient, createCluster, createSentinel, RESP_TYPES } from "redis";
import type { IoredisClient, RedisClient } from "../src/redis/index.ts";
import { SENTINEL_GROUP } from "./servers/redis.ts";

export type Topology = "standalone" | "Sentinel" | "Cluster";

export interface OpenClient {
  readonly client: RedisClient | IoredisClient;
  close(): unknown;
}

/** Connects to a port on this machine. An empty `keyPrefix` means none. */
export type Connect = (port: number, keyPrefix: string) => Promise<OpenClient>;

const host = "127.0.0.1";
const name = SENTINEL_GROUP;

/** No client is cast here, so this file also checks that the libraries' types fit the store's. */
export const LIBRARIES: Readonly<Record<string, Readonly<Record<Topology, Connect>>>> = {
  "node-redis": {
    standalone: (port, keyPrefix) => nodeRedis(createClient({ socket: { host, port }, keyPrefix })),
    Sentinel: (port, keyPrefix) =>
      nodeRedis(
        createSentinel({
          name,
          sentinelRootNodes: [{ host, port }],
          keyPrefix,
          replicaPoolSize: 1,
        }),
      ),
    Cluster: (port, keyPrefix) =>
      nodeRedis(createCluster({ rootNodes: [{ socket: { host, port } }], keyPrefix })),
  },
  "ioredis 6": {
    standalone: (port, keyPrefix) => ioredis(new Redis({ host, port, keyPrefix })),
    Sentinel: (port, keyPrefix) =>
      ioredis(new Redis({ name, sentinels: [{ host, port }], keyPrefix })),
    Cluster: (port, keyPrefix) => ioredis(new Cluster([{ host, port }], { keyPrefix })),
  },
  "ioredis 5": {
    standalone: (port, keyPrefix) => ioredis(new Redis5({ host, port, keyPrefix })),
    Sentinel: (port, keyPrefix) =>
      ioredis(new Redis5({ name, sentinels: [{ host, port }], keyPrefix })),
    Cluster: (port, keyPrefix) =>
      ioredis(new Cluster5([{ host, port }], { redisOptions: { keyPrefix } })),
  },
};

/** Standalone clients with options that change how they connect or what they return. */
export const CONFIGURED_CLIENTS: Readonly<Record<string, Connect>> = {
  "node-redis with RESP2 and database 3": (port) =>
    nodeRedis(createClient({ socket: { host, port }, RESP: 2, database: 3 })),
  "node-redis with a type mapping": (port) => {
    const typeMapping = { [RESP_TYPES.BLOB_STRING]: Buffer, [RESP_TYPES.NUMBER]: String };
    return nodeRedis(createClient({ socket: { host, port }, commandOptions: { typeMapping } }));
  },
  "ioredis with lazyConnect, RESP2 and database 3": (port) =>
    ioredis(new Redis({ host, port, lazyConnect: true, protocol: 2, db: 3 })),
  "ioredis with stringNumbers, auto-pipelining and RESP3 replies": (port) =>
    ioredis(
      new Redis({
        host,
        port,
        stringNumbers: true,
        enableAutoPipelining: true,
        replyMapping: "resp3",
      }),
    ),
  "ioredis without an offline queue": async (port) => {
    const client = new Redis({ host, port, lazyConnect: true, enableOfflineQueue: false });
    await client.connect();
    return ioredis(client);
  },
};

async function nodeRedis(
  client: RedisClient & { connect(): Promise<unknown>; destroy(): unknown },
): Promise<OpenClient> {
  await client.connect();
  return { client, close: () => client.destroy() };
}

/** Does not wait for the connection, as is usual with ioredis. */
async function ioredis(client: IoredisClient & { disconnect(): void }): Promise<OpenClient> {
  return { client, close: () => client.disconnect() };
}
