/** @module-tag long */
import { createClient, createCluster } from "redis";
import { describe, expect, it } from "vitest";
import { createLocks } from "../src/index.ts";
import { createRedisStore } from "../src/redis/index.ts";
import { onServer } from "./servers/on-server.ts";
import { REDIS, REDIS_CLUSTER } from "./servers/redis.ts";

onServer(REDIS, (bench) => {
  it("tokens grow also when the server has lost everything, by its clock", async () => {
    const locks = await bench.locks({ ttlMs: 5_000 });
    const before = await locks.mutex("lost").acquire();
    const client = createClient({ url: `redis://127.0.0.1:${bench.server.port}` });
    await client.connect();
    await client.flushAll();
    client.destroy();
    const others = await bench.locks({ ttlMs: 5_000 });
    const after = await others.mutex("lost").acquire();
    expect(after.token).toBeGreaterThan(before.token);
    await expect(before.check()).rejects.toMatchObject({ code: "lock-lost" });
  });

  it("sessions that nobody came across leave nothing behind once others are opened", async () => {
    const { store } = await bench.connect();
    const client = createClient({ url: `redis://127.0.0.1:${bench.server.port}` });
    await client.connect();
    await client.flushAll();
    const { id } = await store.openSession(100);
    const place = { queue: "left", sessionId: id, id, role: "exclusive" } as const;
    await store.join({ ...place, metadata: "", blockers: { roles: "any", limit: 1 } });
    while ((await client.exists(`{quorate:locks}:session:${id}`)) === 1);
    const other = await store.openSession(5_000);
    await store.closeSession(other.id);
    while ((await client.dbSize()) > 1); // what is left is removed while others go on
    expect(await client.keys("*")).toEqual(["{quorate:locks}:token"]);
    client.destroy();
  });

  it("a contender that a store of an earlier version wrote is waited for, and sees who waits", async () => {
    const client = createClient({ url: `redis://127.0.0.1:${bench.server.port}` });
    await client.connect();
    const base = "{quorate:locks}";
    const ref = "1:x:earlier";
    await client.set(`${base}:session:earlier`, "60000", { PX: 60_000 });
    await client.zAdd(`${base}:deadlines`, { score: Date.now() + 60_000, value: "earlier" });
    await client.sAdd(`${base}:places:earlier`, "earlier\nmet");
    await client.zAdd(`${base}:order:met`, { score: 1, value: ref });
    await client.hSet(`${base}:entries:met`, "earlier", `${ref}\n`);

    const locks = await bench.locks({});
    await expect(locks.mutex("met").tryAcquire()).resolves.toBeNull();
    const waiting = locks.mutex("met").acquire();
    while ((await client.zCard(`${base}:order:met`)) < 2);
    const [, waiter] = await locks.mutex("met").list();
    await expect(client.exists(`${base}:session:${waiter!.sessionId}`)).resolves.toBe(1);

    await client.zRem(`${base}:order:met`, ref);
    await client.hDel(`${base}:entries:met`, "earlier");
    await client.publish(`${base}:gone:${ref}`, "");
    await expect(waiting).resolves.toMatchObject({ ref: waiter!.ref });
    client.destroy();
  });

  it("a user who may not, and a read-only server, end the wait with Redis's words", async () => {
    const url = `redis://127.0.0.1:${bench.server.port}`;
    const admin = createClient({ url });
    await admin.connect();
    await admin.aclSetUser("reader", ["on", "nopass", "~*", "&*", "+@read", "+@connection"]);
    const reader = createClient({ url, username: "reader", password: "any" });
    await reader.connect();
    const store = createRedisStore(reader);
    const denied = createLocks(store).mutex("m").acquire();
    await expect(denied).rejects.toMatchObject({
      code: "refused",
      cause: { message: expect.stringContaining("NOPERM") as string },
    });
    await store.close();
    reader.destroy();
    await admin.aclDelUser("reader");

    const locks = await bench.locks({});
    await admin.replicaOf("127.0.0.1", bench.server.port);
    try {
      await expect(locks.mutex("m").acquire()).rejects.toMatchObject({
        code: "refused",
        cause: { message: expect.stringContaining("READONLY") as string },
      });
    } finally {
      await admin.sendCommand(["REPLICAOF", "NO", "ONE"]);
      admin.destroy();
    }
  });

  it("a user who may not publish is refused, and leaves nothing in the queue", async () => {
    const url = `redis://127.0.0.1:${bench.server.port}`;
    const admin = createClient({ url });
    await admin.connect();
    await admin.aclSetUser("silent", ["on", "nopass", "~*", "&*", "+@all", "-publish"]);
    const silent = createClient({ url, username: "silent", password: "any" });
    await silent.connect();
    const store = createRedisStore(silent);
    const denied = createLocks(store).mutex("silent").acquire();
    await expect(denied).rejects.toMatchObject({ code: "refused" });
    const others = await bench.locks({});
    await expect(others.mutex("silent").tryAcquire()).resolves.not.toBeNull();
    await store.close();
    silent.destroy();
    await admin.aclDelUser("silent");
    admin.destroy();
  });

  it("a client that was closed ends the wait", async () => {
    const client = createClient({ url: `redis://127.0.0.1:${bench.server.port}` });
    const store = createRedisStore(client);
    const never = createLocks(store).mutex("m").acquire();
    await expect(never).rejects.toMatchObject({ code: "refused" });
    await expect(never).rejects.toThrow("The client is closed");
    await store.close();
  });

  it("a server that ends all connections ends no process, and locks go on", async () => {
    const client = createClient({ url: `redis://127.0.0.1:${bench.server.port}` });
    await client.connect();
    const store = createRedisStore(client);
    const locks = createLocks(store);
    await locks.mutex("ended").run(() => {});
    const ended = new Promise<void>((resolve) => void client.once("reconnecting", resolve));
    const admin = createClient({ url: `redis://127.0.0.1:${bench.server.port}` });
    await admin.connect();
    await admin.sendCommand(["CLIENT", "KILL", "TYPE", "normal", "SKIPME", "yes"]);
    admin.destroy();
    await ended;
    await expect(locks.mutex("ended").run(() => "goes on")).resolves.toBe("goes on");
    await locks.stop();
    await store.close();
    client.destroy();
  });

  it("a server that may remove locks to free memory has a caveat, by any such policy", async () => {
    const { store } = await bench.connect();
    const admin = createClient({ url: `redis://127.0.0.1:${bench.server.port}` });
    await admin.connect();
    await admin.configSet({ maxmemory: "100mb", "maxmemory-policy": "noeviction" });
    await store.openSession(5_000);
    expect(store.guarantees.caveat).toBeUndefined();
    for (const policy of ["volatile-lru", "allkeys-lru"]) {
      await admin.configSet("maxmemory-policy", policy);
      await store.openSession(5_000);
      expect(store.guarantees.caveat).toContain(`maxmemory-policy is ${policy}`);
    }
    await admin.configSet("maxmemory", "0"); // then nothing is removed
    await store.openSession(5_000);
    expect(store.guarantees.caveat).toBeUndefined();
    await admin.configSet("maxmemory-policy", "noeviction");
    admin.destroy();
  });

  it("refuses a prefix that would be no hash tag", () => {
    const client = createClient();
    for (const prefix of ["", "a{b", "a}b"]) {
      expect(() => createRedisStore(client, { prefix })).toThrow(/prefix/);
    }
  });
});

onServer(REDIS_CLUSTER, (bench) => {
  describe("by a cluster client", () => {
    it("all keys of a store are of one slot, and its notifications arrive", async () => {
      const cluster = createCluster({
        rootNodes: [{ url: `redis://127.0.0.1:${bench.server.port}` }],
      });
      await cluster.connect();
      const store = createRedisStore(cluster);
      const locks = createLocks(store, { ttlMs: 5_000 });
      const held = await locks.mutex("m").acquire();
      const waiting = locks.mutex("m").acquire();
      while ((await locks.mutex("m").list()).length < 2);
      await held.release();
      expect((await waiting).token).toBeGreaterThan(held.token);
      await locks.stop();
      await store.close();
      cluster.destroy();
    });
  });
});
