import { createClient } from "node-zookeeper-client";
import { expect, it } from "vitest";
import { createLocks } from "../src/index.ts";
import { createZooKeeperStore } from "../src/zookeeper/index.ts";
import { exitCase } from "./servers/exit-case.ts";
import { onServer } from "./servers/on-server.ts";
import { connectZooKeeper, ZOOKEEPER } from "./servers/zookeeper.ts";

onServer(ZOOKEEPER, (bench) => {
  exitCase("ZooKeeper", () => bench.server.port);

  it("requests a timeout of 4/3 of the TTL, because the leader learns of renewals late", async () => {
    const requested: number[] = [];
    const store = createZooKeeperStore((sessionTimeoutMs) => {
      requested.push(sessionTimeoutMs);
      return connectZooKeeper(bench.server.port)(sessionTimeoutMs);
    });
    await expect(store.openSession(6_000)).resolves.toMatchObject({ ttlMs: 6_000 });
    expect(requested).toEqual([8_000]);
    const longest = await store.openSession(600_000);
    expect(longest.ttlMs).toBe(45_000);
    await store.close();
  });

  it("rejects the use of another store's session with `unsupported`", async () => {
    const ada = (await bench.connect()).store;
    const bob = (await bench.connect()).store;
    const { id } = await ada.openSession(10_000);
    const place = { queue: "foreign", sessionId: id, id, role: "exclusive" } as const;
    const unsupported = { name: "StoreError", code: "unsupported" };
    await expect(bob.keepAlive(id)).rejects.toMatchObject(unsupported);
    await expect(bob.closeSession(id)).rejects.toMatchObject(unsupported);
    await expect(bob.leave(place, undefined)).rejects.toMatchObject(unsupported);
    const request = { ...place, metadata: "", blockers: { roles: "any", limit: 0 } } as const;
    await expect(bob.join(request)).rejects.toMatchObject(unsupported);
  });

  it("rejects with ZooKeeper's message if the chroot does not exist", async () => {
    const store = createZooKeeperStore((sessionTimeout) =>
      createClient(`127.0.0.1:${bench.server.port}/missing`, { sessionTimeout }),
    );
    await expect(createLocks(store).mutex("m").acquire()).rejects.toMatchObject({
      code: "refused",
      cause: { message: expect.stringContaining("NO_NODE") as string },
    });
    await store.close();
  });

  it("recreates a queue whose sequence numbers ran out, and retains its record", async () => {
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
    const [holder] = await store.contenders("numbers", 1);
    await store.writeRecord!(holder!, held.token, "done");
    lastNumbers = 1;
    const busy = store.join({
      ...holder!,
      id: `${holder!.id}.99`,
      blockers: { roles: "any", limit: 1 },
    });
    await expect(busy).rejects.toMatchObject({ code: "unreachable" });
    await expect(locks.mutex("numbers").list()).resolves.toHaveLength(1);
    await held.release();
    lastNumbers = 1;
    const next = await locks.mutex("numbers").acquire();
    expect(next.ref).toMatch(/-0000000000$/);
    expect(next.token).toBeGreaterThan(held.token);
    expect(await store.readRecord!("numbers")).toBe("done");
    await locks.stop();
    await store.close();
  });

  it("continues after request IDs reach their maximum", async () => {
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

  it("discards a partial response from the previous connection", async () => {
    const store = createZooKeeperStore((sessionTimeoutMs) => {
      const client = connectZooKeeper(bench.server.port)(sessionTimeoutMs);
      client.connectionManager!.pendingBuffer = Buffer.from([0, 0, 0, 8, 1]);
      return client;
    });
    await expect(store.openSession(4_000)).resolves.toMatchObject({ ttlMs: 4_000 });
    await store.close();
  });

  it("passes an unknown error code to the caller instead of crashing the process", async () => {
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

  it("writes records under a chroot, even for a lock named like their node", async () => {
    await using parent = createZooKeeperStore(connectZooKeeper(bench.server.port), {
      root: "/jail",
    });
    await parent.openSession(10_000); // Creates the chroot.
    await using store = createZooKeeperStore((sessionTimeout) =>
      createClient(`127.0.0.1:${bench.server.port}/jail`, { sessionTimeout }),
    );
    await using locks = createLocks(store);
    await locks.mutex(".records").run(async ({ token }) => {
      const [holder] = await store.contenders(".records", 1);
      expect(await store.writeRecord!(holder!, token, "done")).toBe("written");
    });
    expect(await store.readRecord!(".records")).toBe("done");
  });

  it("registers one listener for a node, however many waiters time out on it", async () => {
    const watchers = new Set<unknown>();
    let onPoll = (): void => {};
    await using store = createZooKeeperStore((sessionTimeoutMs) => {
      const client = connectZooKeeper(bench.server.port)(sessionTimeoutMs);
      const getData = client.getData.bind(client);
      client.getData = (path, watcher: (() => void) | undefined, done) => {
        if (watcher) watchers.add(watcher);
        else onPoll();
        getData(path, watcher!, done);
      };
      return client;
    });
    await using locks = createLocks(store);
    const held = await locks.mutex("watched").acquire();
    for (let waiter = 0; waiter < 3; waiter++) {
      const controller = new AbortController();
      onPoll = () => controller.abort(new Error("timed out"));
      const waiting = store.whenGone("watched", held.ref, { signal: controller.signal });
      await expect(waiting).rejects.toThrow("timed out");
    }
    expect(watchers.size).toBe(1);
    await held.release();
  });

  it("lists a queue whose holder changes during every round of reads", async () => {
    const { store: busy } = await bench.connect(bench.server.port, 60_000);
    const { id: sessionId } = await busy.openSession(40_000);
    let joins = 0;
    const join = async () => {
      const place = { queue: "busy", sessionId, id: `${sessionId}.${++joins}`, role: "exclusive" };
      const blockers = { roles: "any", limit: 0 };
      return { ...place, ...(await busy.join({ ...place, metadata: "", blockers })) };
    };
    const queued = [await join(), await join(), await join()];
    const handOver = async () => {
      const holder = queued.shift();
      await busy.leave(holder, holder.token);
      queued.push(await join());
    };
    const listings: string[][] = [];
    await using store = createZooKeeperStore(
      (sessionTimeoutMs) => {
        const client = connectZooKeeper(bench.server.port)(sessionTimeoutMs);
        const getChildren = client.getChildren.bind(client);
        client.getChildren = (path, watcher, done) =>
          getChildren(path, watcher, (...response) => {
            if (listings.push(queued.map(({ ref }) => ref)) >= 10) done(...response);
            else void handOver().then(() => done(...response));
          });
        return client;
      },
      { requestTimeoutMs: 60_000 },
    );
    const listed = await store.contenders("busy", 1_000);
    expect(listings).toHaveLength(2);
    expect(listed.map(({ ref }) => ref)).toEqual(listings[1]);
  });

  it("stops even if the server hangs", async () => {
    const store = createZooKeeperStore(connectZooKeeper(bench.server.port), {
      requestTimeoutMs: 2_000,
    });
    await store.openSession(40_000);
    bench.server.process.pause();
    try {
      await expect(store.stop()).resolves.toBeUndefined();
    } finally {
      bench.server.process.resume();
    }
  });
});
