import { Redis } from "ioredis";
import pg from "pg";
import { createClient } from "redis";
import { describe, expect, it } from "vitest";
import { createLocks, FencedResource, type Locks } from "../src/index.ts";
import { createMemoryStore } from "../src/memory/index.ts";
import { LockWorld } from "./lock-world.ts";

describe("createLocks", () => {
  // None of these clients connects.
  it.each<[string, () => unknown, string]>([
    ["ioredis", () => new Redis({ lazyConnect: true }), "pass createRedisStore(client)"],
    ["node-redis", () => createClient(), "pass createRedisStore(client)"],
    ["a pg pool", () => new pg.Pool(), "pass createPostgresStore(pool)"],
    ["a promise", async () => createMemoryStore(), "await it first"],
    ["a URL, without printing it", () => "redis://:secret@host", "not a string;"],
    ["undefined", () => undefined, "not undefined"],
  ])("rejects %s in place of a store", (_, create, message) => {
    expect(() => createLocks(create() as never)).toThrow(message);
  });

  it.each([
    [{ ttlMs: "3000" }, 'ttlMs must be a finite number of at least 10, not "3000"'],
    [{ ttl: 3_000 }, "unknown option"],
    [{ maxClockDrift: 1 }, "maxClockDrift must be a number from 0 to below 1"],
    [{ drainTimeoutMs: NaN }, "drainTimeoutMs"],
    [{ onRetry: "log" }, "onRetry must be a function"],
  ])("rejects the options %o", (options, message) => {
    expect(() => createLocks(createMemoryStore(), options as never)).toThrow(message);
  });
});

describe("an invalid argument", () => {
  it.each<[string, (locks: Locks) => unknown]>([
    ["the lock name must be a string", (locks) => locks.mutex(7 as never)],
    ["acquire takes an options object", (locks) => locks.mutex("m").acquire(500 as never)],
    ["body must be a function", (locks) => locks.mutex("m").run({} as never)],
    ["signal must be an AbortSignal", (locks) => locks.mutex("m").list({ signal: {} as never })],
    ["token must be a bigint", (locks) => locks.mutex("m").forceRelease({ token: 1 as never })],
    ["token is undefined", (locks) => locks.mutex("m").forceRelease({ token: undefined as never })],
    ["unknown option", (locks) => locks.mutex("m").forceRelease({ tokn: 1n } as never)],
    ["waitMs must be a number", (locks) => locks.barrier("b").wait({ waitMs: NaN })],
    ["leadership must be", (locks) => locks.election("e").resign(undefined as never)],
    ["lockDelayMs must be", (locks) => locks.openSession({ lockDelayMs: -1 })],
    ["session must be", (locks) => locks.mutex("m").acquire({ session: {} as never })],
    ["token must be a fencing token", () => new FencedResource().accepts({} as never)],
    ["state.largestSeen must be", () => new FencedResource({} as never)],
  ])("is rejected before the store is called: %s", async (message, call) => {
    const { locks, flaky } = new LockWorld().process();
    await expect(async () => call(locks)).rejects.toMatchObject({
      code: "invalid-option",
      message: expect.stringContaining(message),
    });
    expect(flaky.calls).toEqual([]);
  });
});
