import { Redis } from "ioredis";
import pg from "pg";
import { createClient, createClientPool } from "redis";
import { describe, expect, it } from "vitest";
import { createRedisStore, type RedisClient } from "../src/redis/index.ts";

/** No client in this file ever connects. */
const ioredis = new Redis({ lazyConnect: true });
const url = "redis://user:secret@127.0.0.1:1";
const method = (): void => {};

function clientReturning(reply: unknown): RedisClient {
  const run = async (): Promise<unknown> => reply;
  return { evalSha: run, eval: run, duplicate: () => createClient({ url }) };
}

describe("createRedisStore", () => {
  it.each<[string, unknown]>([
    ["undefined", undefined],
    ["a string", url],
    ["an instance of URL", new URL(url)],
    ["connection options", { url }],
    ["a promise", Promise.resolve(ioredis)],
    ["a function", createClient],
    ["an array", [ioredis]],
    ["a pipeline", ioredis.pipeline()],
    ["an Upstash REST client", { eval: method, evalsha: method, createScript: method }],
    ["a PostgreSQL client", new pg.Pool()],
    ["a postgres.js client", Object.assign(() => {}, { unsafe: method, begin: method })],
    ["a node-redis pool", createClientPool({ url })],
    ["a node-redis client in legacy mode", createClient({ url }).legacy()],
    ["an object", Object.create(null)],
  ])("rejects %s by name, lists the supported clients and prints no password", (name, client) => {
    const create = (): unknown => createRedisStore(client as RedisClient);
    expect(create).toThrow(expect.objectContaining({ code: "invalid-option" }));
    expect(create).toThrow(new RegExp(`ioredis.*node-redis.*not ${name}`));
    expect(create).not.toThrow("secret");
  });

  it.each<[unknown, string]>([
    [{ prefix: "" }, "prefix must be"],
    [{ prefix: "a{b" }, "prefix must be"],
    [{ prefix: "a}b" }, "prefix must be"],
    [{ prefix: 7 }, "prefix must be"],
    [{ pollMs: "3000" }, "pollMs must be"],
    [{ eviction: true }, "eviction must be"],
    [{ strict: true }, "unknown option"],
    ["locks", "takes an options object"],
  ])("rejects the options %j", (options, message) => {
    expect(() => createRedisStore(ioredis, options as object)).toThrow(message);
  });

  it.each([[undefined], ["OK"], [[7]], [["not a ref\nmetadata"]]])(
    "reports the malformed reply %j instead of using it",
    async (reply) => {
      const store = createRedisStore(clientReturning(reply));
      await expect(store.contenders("queue", 1)).rejects.toMatchObject({ code: "unsupported" });
      await expect(store.keepAlive("session")).rejects.toMatchObject({ code: "unsupported" });
    },
  );
});
