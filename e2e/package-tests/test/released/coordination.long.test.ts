import { join } from "node:path";
import { type CoordinationStore, createLocks } from "@quorate/distributed-lock";
import { createQuorateStore } from "@quorate/distributed-lock/quorate";
import { createRedisStore } from "@quorate/distributed-lock/redis";
import { createRegistry } from "@quorate/registry";
import { hasProgram, startServer } from "@quorate/servers";
import { createClient } from "redis";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { expectLocksToHold } from "./held-locks.ts";
import { releases, storedData } from "./releases.ts";
import { openKv } from "./stored-kv.ts";

async function openRedis(directory: string): Promise<CoordinationStore> {
  const server = await startServer("redis", (_, port) => ({
    command: ["redis-server", "--bind", "127.0.0.1", "--port", String(port), "--dir", directory],
    ready: { says: "Ready to accept" },
  }));
  onTestFinished(() => server.stop());
  const client = await createClient({ url: `redis://127.0.0.1:${server.port}` }).connect();
  onTestFinished(() => client.destroy());
  const store = createRedisStore(client);
  onTestFinished(() => store.close());
  return store;
}

describe.each(releases("coordination"))("a key-value store written by $release", (recording) => {
  it("has locks that are still held, and fencing tokens that keep growing", async () => {
    const directory = await storedData(recording);
    await using store = createQuorateStore(await openKv(join(directory, "store")));
    await expectLocksToHold(store, directory);
  });

  it("has every registry entry, and a restarted instance takes over its entry", async () => {
    const registry = createRegistry(await openKv(join(await storedData(recording), "store")));
    const first = {
      service: "orders",
      id: "orders-1",
      host: "127.0.0.1",
      port: 8081,
      url: "http://orders.test/v2",
      zone: "north",
      version: "2.1",
      weight: 3,
      priority: 1,
      metadata: { city: "Köln" },
      health: "passing",
    };
    const second = { service: "orders", id: "orders-2", host: "127.0.0.1", port: 8082 };
    expect(await registry.services()).toEqual(["menus", "orders"]);
    expect(await registry.instances("orders")).toMatchObject([
      first,
      { ...second, health: "critical", checks: { self: { note: "disk full" } } },
    ]);

    await using restarted = await registry.register({ ...second, port: 9092 });
    expect(restarted.state).toBe("registered");
    expect(await registry.instances("orders")).toMatchObject([
      first,
      { ...second, port: 9092, health: "passing" },
    ]);
  });
});

describe.each(releases("redis"))("a Redis snapshot written by $release", (recording) => {
  it("has locks that are still held, and fencing tokens that keep growing", async ({ skip }) => {
    skip(!hasProgram("redis-server"), "no redis-server (apt-get install redis-server)");
    const directory = await storedData(recording);
    await expectLocksToHold(await openRedis(directory), directory);
  });
});

describe.each(releases("ticks"))("completed ticks and permits written by $release", (recording) => {
  async function expectTicksAndPermits(store: CoordinationStore): Promise<void> {
    await using locks = createLocks(store);
    const kinds: string[] = [];
    for (const tick of [7, "Köln", 8])
      kinds.push((await locks.once("report", tick, () => {})).kind);
    expect(kinds).toEqual(["skipped", "skipped", "completed"]);
    const semaphore = locks.semaphore("gpu", 4);
    expect(await semaphore.list()).toMatchObject([{ permits: 3, metadata: "training" }]);
    expect(await semaphore.tryAcquire({ permits: 2 })).toBeNull();
    expect(await semaphore.tryAcquire()).not.toBeNull();
  }

  it("open in a key-value store", async () => {
    await using store = createQuorateStore(
      await openKv(join(await storedData(recording), "store")),
    );
    await expectTicksAndPermits(store);
  });

  it("open in Redis", async ({ skip }) => {
    skip(!hasProgram("redis-server"), "no redis-server (apt-get install redis-server)");
    await expectTicksAndPermits(await openRedis(await storedData(recording)));
  });
});

describe.each(releases("undecided-try"))("an undecided try of $release", (recording) => {
  it("does not count as a holder, so another try gets the permit when it withdraws", async () => {
    await using store = createQuorateStore(
      await openKv(join(await storedData(recording), "store")),
    );
    const [, contender] = await store.contenders("gpu", 2);
    const [notice] = await store.contenders("gpu/!tries", 1);
    vi.spyOn(store, "whenGone").mockImplementationOnce(async () => {
      for (const place of [contender, notice]) await store.leave(place, place.token);
    });
    await using locks = createLocks(store);
    expect(await locks.semaphore("gpu", 2).tryAcquire()).not.toBeNull();
  });
});
