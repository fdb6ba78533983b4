/** @module-tag long */
import { createClient } from "node-zookeeper-client";
import { expect, it } from "vitest";
import { createLocks } from "../src/index.ts";
import { createZooKeeperStore } from "../src/zookeeper/index.ts";
import { onServer } from "./servers/on-server.ts";
import { connectZooKeeper, ZOOKEEPER } from "./servers/zookeeper.ts";

onServer(ZOOKEEPER, (bench) => {
  it("asks the ensemble for a third more than it grants: a quarter of that its leader may hear late", async () => {
    const asked: number[] = [];
    const store = createZooKeeperStore((sessionTimeoutMs) => {
      asked.push(sessionTimeoutMs);
      return connectZooKeeper(bench.server.port)(sessionTimeoutMs);
    });
    await expect(store.openSession(6_000)).resolves.toMatchObject({ ttlMs: 6_000 });
    expect(asked).toEqual([8_000]);
    const longest = await store.openSession(600_000);
    expect(longest.ttlMs).toBe(45_000);
    await store.close();
  });

  it("what needs the session of another store is refused as `unsupported`", async () => {
    const [ada, bob] = [(await bench.connect()).store, (await bench.connect()).store];
    const { id } = await ada.openSession(10_000);
    const place = { queue: "foreign", sessionId: id, id, role: "exclusive" } as const;
    const unsupported = { name: "StoreError", code: "unsupported" };
    await expect(bob.keepAlive(id)).rejects.toMatchObject(unsupported);
    await expect(bob.closeSession(id)).rejects.toMatchObject(unsupported);
    await expect(bob.leave(place, undefined)).rejects.toMatchObject(unsupported);
    const request = { ...place, metadata: "", blockers: { roles: "any", limit: 0 } } as const;
    await expect(bob.join(request)).rejects.toMatchObject(unsupported);
  });

  it("a missing chroot ends the wait with ZooKeeper's words", async () => {
    const store = createZooKeeperStore((sessionTimeout) =>
      createClient(`127.0.0.1:${bench.server.port}/missing`, { sessionTimeout }),
    );
    await expect(createLocks(store).mutex("m").acquire()).rejects.toMatchObject({
      code: "refused",
      cause: { message: expect.stringContaining("NO_NODE") as string },
    });
    await store.close();
  });

  it("nobody stands in line under the last number, which ZooKeeper gives more than once", async () => {
    let lastNumbers = 0;
    const store = createZooKeeperStore((sessionTimeoutMs) => {
      const client = connectZooKeeper(bench.server.port)(sessionTimeoutMs);
      const create = client.create.bind(client);
      const EPHEMERAL = 1;
      client.create = (path, data, mode, done) => {
        const isLast = mode === 3 && lastNumbers > 0;
        if (isLast) lastNumbers--;
        create(isLast ? `${path}2147483647` : path, data, isLast ? EPHEMERAL : mode, done);
      };
      return client;
    });
    const locks = createLocks(store);
    const held = await locks.mutex("numbers").acquire();
    lastNumbers = 1;
    const busy = locks.mutex("numbers").tryAcquire();
    await expect(busy).rejects.toMatchObject({ code: "unreachable" });
    await expect(locks.mutex("numbers").list()).resolves.toHaveLength(1);
    await held.release();
    lastNumbers = 1;
    const next = await locks.mutex("numbers").acquire();
    expect(next.ref).toMatch(/-0000000000$/);
    expect(next.token).toBeGreaterThan(held.token);
    await locks.stop();
    await store.close();
  });

  it("a connection goes on after its request of the highest number", async () => {
    const store = createZooKeeperStore((sessionTimeoutMs) => {
      const client = connectZooKeeper(bench.server.port)(sessionTimeoutMs);
      client.on("connected", () => (client.connectionManager!.xid = 2 ** 31 - 2));
      return client;
    });
    const locks = createLocks(store);
    for (let turn = 0; turn < 3; turn++) await locks.mutex("numbered").run(() => {});
    await expect(locks.mutex("numbered").list()).resolves.toEqual([]);
    await locks.stop();
    await store.close();
  });

  it("a connection takes no part of an answer from the one before", async () => {
    const store = createZooKeeperStore((sessionTimeoutMs) => {
      const client = connectZooKeeper(bench.server.port)(sessionTimeoutMs);
      client.connectionManager!.pendingBuffer = Buffer.from([0, 0, 0, 8, 1]);
      return client;
    });
    await expect(store.openSession(4_000)).resolves.toMatchObject({ ttlMs: 4_000 });
    await store.close();
  });

  it("an error that the client does not know is told to who asked, and ends no process", async () => {
    const admin = createClient(`127.0.0.1:${bench.server.port}`);
    admin.connect();
    const create = (path: string, data: string): Promise<void> =>
      new Promise((resolve, reject) => {
        admin.create(path, Buffer.from(data), (error) => (error ? reject(error) : resolve()));
      });
    await create("/full", "");
    await create("/zookeeper/quota/full", "");
    await create("/zookeeper/quota/full/zookeeper_limits", "count=-1,bytes=-1;countHardLimit=1");
    await create("/zookeeper/quota/full/zookeeper_stats", "count=1,bytes=0");
    admin.close();
    const store = createZooKeeperStore(connectZooKeeper(bench.server.port), {
      root: "/full/locks",
    });
    const quotaExceeded = { code: "unreachable", message: "Unknown code: -125" };
    await expect(store.openSession(4_000)).rejects.toMatchObject(quotaExceeded);
    await store.close();
  });

  it("refuses a root that is no absolute path", () => {
    for (const root of ["", "/", "a", "/a/", "/a//b"]) {
      const connect = connectZooKeeper(bench.server.port);
      expect(() => createZooKeeperStore(connect, { root })).toThrow(/root/);
    }
  });
});
