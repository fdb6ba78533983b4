import { StoreError } from "../store/store-error.ts";
import { hasMethods } from "../store/wrong-client.ts";
import { adaptIoredis, type IoredisSubscriber } from "./ioredis-adapter.ts";
import { adaptNodeRedis } from "./node-redis-adapter.ts";
import type { ClientAdapter, RedisClient, RedisSentinelClient } from "./redis-client.ts";

const SUPPORTED_CLIENTS =
  "an ioredis client (new Redis() or new Cluster()) or a node-redis client (createClient(), " +
  "createSentinel() or createCluster())";

/**
 * Detects the client's library by its methods, so that neither library has to be installed.
 * Throws `invalid-option` for anything else.
 */
export function adaptClient(client: unknown): ClientAdapter {
  if (hasMethods(client, ["evalsha", "eval", "duplicate", "defineCommand"])) {
    return adaptIoredis(client as IoredisSubscriber);
  }
  if (hasMethods(client, ["evalSha", "eval", "duplicate"]) && !isLegacyMode(client)) {
    return adaptNodeRedis(client as RedisClient);
  }
  if (hasMethods(client, ["evalSha", "eval", "subscribe", "getMasterNode"])) {
    return adaptNodeRedis(client as RedisSentinelClient);
  }
  throw new StoreError(
    "invalid-option",
    `createRedisStore received ${describeUnsupported(client)}. It needs ${SUPPORTED_CLIENTS}`,
  );
}

/** Names a value that users pass by mistake. Never prints it, because a URL can hold a password. */
function describeUnsupported(value: unknown): string {
  if (value === undefined || value === null) return String(value);
  if (typeof value === "string" || value instanceof URL) return "a URL; create a client from it";
  if (Array.isArray(value)) return "an array; pass one client, because this is not Redlock";
  if (hasMethods(value, ["unsafe", "listen"]))
    return "a postgres.js client; use createPostgresStore";
  if (typeof value === "function") return "a function; pass the client that it creates";
  if (typeof value !== "object") return `a ${typeof value}`;
  if (hasMethods(value, ["then"])) return "a promise; await it first";
  if (hasMethods(value, ["evalsha", "createScript"])) {
    return "an Upstash REST client; connect to the database's rediss:// URL instead";
  }
  if (hasMethods(value, ["query", "connect"]))
    return "a SQL pool or client; for pg, use createPostgresStore";
  if (isLegacyMode(value)) return "a node-redis client in legacy mode; pass the promise-based one";
  if (hasMethods(value, ["evalSha", "execute"])) return "a node-redis pool; pass a single client";
  if (hasMethods(value, ["exec"])) return "a pipeline or transaction; pass the client itself";
  if (hasMethods(value, ["evalSha"]))
    return "a leased or wrapped node-redis client; pass the client itself";
  if (hasMethods(value, ["evalsha"])) return "a client of an unsupported Redis library or version";
  if ("url" in value || "host" in value || "port" in value) {
    return "connection options; create a client from them";
  }
  return "an object that is not a Redis client";
}

/** Legacy mode uses callbacks. It is an option in node-redis 4, and a class of its own since 5. */
function isLegacyMode(client: unknown): boolean {
  const { options, constructor } = client as {
    readonly options?: { readonly legacyMode?: unknown };
    readonly constructor?: { readonly name: string };
  };
  return options?.legacyMode === true || constructor?.name === "RedisLegacyClient";
}
