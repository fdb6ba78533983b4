import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { hasProgram, type StartedServer, startRedis, startServer } from "@quorate/servers";
import { Redis } from "ioredis";
import { createClient } from "redis";
import { createRedisStore } from "../../src/redis/index.ts";
import type { ServerKind } from "./server.ts";

const missing = hasProgram("redis-server")
  ? undefined
  : "no redis-server (apt-get install redis-server)";

/** A standalone server, used through node-redis. */
export const REDIS: ServerKind = {
  name: "Redis",
  missing,
  minTtlMs: 1_000,
  start: () => startRedis([]),
  open: async (port, requestTimeoutMs = 5_000) => {
    const client = createClient({ url: `redis://127.0.0.1:${port}` });
    await client.connect();
    const store = createRedisStore(client, { requestTimeoutMs });
    return { store, close: () => store.close().then(() => client.destroy()) };
  },
};

/** A standalone server, used through ioredis. */
export const IOREDIS: ServerKind = {
  ...REDIS,
  name: "Redis with ioredis",
  hasExample: false,
  open: async (port, requestTimeoutMs = 5_000) => {
    const client = new Redis(port, "127.0.0.1");
    const store = createRedisStore(client, { requestTimeoutMs });
    return { store, close: () => store.close().then(() => client.disconnect()) };
  },
};

/** The name under which the Sentinel monitors its primary. */
export const SENTINEL_GROUP = "locks";

/** A primary, one replica and one Sentinel. */
export interface SentinelDeployment {
  readonly port: number;
  /**
   * Promotes the replica and kills the old primary. The replica has every write except those of
   * `unreplicated`. Works once.
   */
  failOver(unreplicated?: () => Promise<void>): Promise<void>;
  stop(): Promise<void>;
}

export async function startSentinel(): Promise<SentinelDeployment> {
  const primary = await startRedis(["--appendonly", "no", "--repl-diskless-sync-delay", "0"]);
  const replica = await startRedis(["--replicaof", "127.0.0.1", String(primary.port)]);
  await untilReply(primary, ["INFO", "replication"], /state=online/);
  const sentinel = await startServer("sentinel", async (directory, port) => {
    const file = join(directory, "sentinel.conf");
    const monitor = `sentinel monitor ${SENTINEL_GROUP} 127.0.0.1 ${primary.port} 1`;
    await writeFile(file, `bind 127.0.0.1\nport ${port}\n${monitor}\n`);
    return { command: ["redis-server", file, "--sentinel"], ready: { says: "+monitor" } };
  });
  await untilReply(sentinel, ["SENTINEL", "REPLICAS", SENTINEL_GROUP], /master-link-status,ok/);
  return {
    port: sentinel.port,
    failOver: async (unreplicated) => {
      const admin = new Redis(primary.port, "127.0.0.1");
      await admin.set("replicated", "1");
      await admin.wait(1, 0);
      if (unreplicated) {
        // With a wrong password, the replica cannot reconnect.
        await untilReply(replica, ["CONFIG", "SET", "masteruser", "x", "masterauth", "x"], /OK/);
        await admin.client("KILL", "TYPE", "REPLICA");
        await unreplicated();
      }
      admin.disconnect();
      await untilReply(sentinel, ["SENTINEL", "FAILOVER", SENTINEL_GROUP], /OK/);
      await untilReply(replica, ["ROLE"], /^master/);
      await primary.process.kill();
      const primaryInfo = ["SENTINEL", "MASTER", SENTINEL_GROUP];
      await untilReply(sentinel, primaryInfo, new RegExp(`,port,${replica.port},`));
    },
    stop: async () => {
      for (const server of [sentinel, replica, primary]) await server.stop();
    },
  };
}

async function untilReply(
  { port }: StartedServer,
  [command, ...values]: readonly string[],
  pattern: RegExp,
): Promise<void> {
  const admin = new Redis(port, "127.0.0.1", { protocol: 2 });
  while (!pattern.test(String(await admin.call(command!, ...values)))) await sleep(20);
  admin.disconnect();
}
