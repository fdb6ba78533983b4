import { outliveErrors } from "../store/outlive-errors.ts";
import { StoreError } from "../store/store-error.ts";
import { hasMethods } from "../store/wrong-client.ts";
import type { ClientAdapter, IoredisClient, RedisClient } from "./redis-client.ts";

/** The ioredis methods that only the store's own subscriber needs. */
interface IoredisSubscriber extends IoredisClient {
  on(event: "error", listener: (error: Error) => void): unknown;
  on(event: "ready", listener: () => void): unknown;
  on(event: "message", listener: (channel: string) => void): unknown;
  duplicate(...overrides: unknown[]): IoredisSubscriber;
  connect(): Promise<unknown>;
  subscribe(channel: string): Promise<unknown>;
  unsubscribe(channel: string): Promise<unknown>;
  disconnect(): void;
}

interface StandaloneNodeRedis extends RedisClient {
  readonly isReady: boolean;
  withCommandOptions(options: { readonly timeout: number }): RedisClient;
}

/** Not part of `RedisSubscriber`, so that existing implementations of it still compile. */
interface ReadyEmitter {
  on?(event: "ready" | "error", listener: () => void): unknown;
}

/** Replaces those options of the application's client that would break a subscriber. */
const IOREDIS_SUBSCRIBER_OPTIONS = {
  lazyConnect: true,
  enableOfflineQueue: true,
  autoResubscribe: true,
  // The check sends INFO, which fails if a SUBSCRIBE has been sent first.
  enableReadyCheck: false,
};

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
  throw new StoreError(
    "invalid-option",
    `createRedisStore received ${describeUnsupported(client)}. It needs ${SUPPORTED_CLIENTS}`,
  );
}

function adaptIoredis(client: IoredisSubscriber): ClientAdapter {
  return {
    evalSha: (sha, keys, values) => client.evalsha(sha, keys.length, ...keys, ...values),
    eval: (source, keys, values) => client.eval(source, keys.length, ...keys, ...values),
    closedAdvice: () =>
      client.status === "end"
        ? "ioredis was disconnected, or its retryStrategy stopped reconnecting"
        : undefined,
    createSubscriber: (onMessage) => {
      const subscriber = client.isCluster
        ? client.duplicate([], IOREDIS_SUBSCRIBER_OPTIONS)
        : client.duplicate(IOREDIS_SUBSCRIBER_OPTIONS);
      outliveErrors(subscriber);
      subscriber.on("message", onMessage);
      return {
        onReady: (listener) => void subscriber.on("ready", listener),
        connect: () => subscriber.connect(),
        isClosed: () => subscriber.status === "end",
        subscribe: (channel) => subscriber.subscribe(channel),
        unsubscribe: (channel) => subscriber.unsubscribe(channel),
        destroy: async () => subscriber.disconnect(),
      };
    },
  };
}

function adaptNodeRedis(client: RedisClient): ClientAdapter {
  const sender = senderOf(client);
  return {
    evalSha: (sha, keys, values) => sender().evalSha(sha, { keys, arguments: values }),
    eval: (source, keys, values) => client.eval(source, { keys, arguments: values }),
    closedAdvice: () =>
      client.isOpen === false
        ? "call connect() on a node-redis client before using the locks, and close it last"
        : undefined,
    createSubscriber: (onMessage) => {
      const subscriber = client.duplicate();
      outliveErrors(subscriber);
      // node-redis identifies a subscription by its channel and its listener.
      const listeners = new Map<string, () => void>();
      return {
        onReady: (listener) => void (subscriber as ReadyEmitter).on?.("ready", listener),
        connect: () => subscriber.connect(),
        isClosed: () => subscriber.isOpen === false,
        subscribe: (channel) => {
          const listener = (): void => onMessage(channel);
          listeners.set(channel, listener);
          return subscriber.subscribe(channel, listener);
        },
        unsubscribe: async (channel) => {
          const listener = listeners.get(channel);
          listeners.delete(channel);
          if (listener) await subscriber.unsubscribe(channel, listener);
        },
        destroy: async () => subscriber.destroy(),
      };
    },
  };
}

/**
 * node-redis 6 starts a timer for every command, to drop it if it cannot be written in time. That
 * adds a quarter to the time of an uncontended lock, so it is skipped while a standalone client is
 * connected. The store's own request timeout always applies.
 */
function senderOf(client: RedisClient): () => RedisClient {
  if (!hasMethods(client, ["withCommandOptions", "withAbortSignal", "legacy"])) return () => client;
  const standalone = client as StandaloneNodeRedis;
  const withoutTimer = standalone.withCommandOptions({ timeout: 0 });
  return () => (standalone.isReady ? withoutTimer : client);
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
    return "a node-redis client without duplicate(); upgrade node-redis";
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
