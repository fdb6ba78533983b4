import { RedisCluster } from "@quorate/servers/redis-cluster";
import { createCluster } from "redis";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import { createLocks, type Locks } from "../src/index.ts";
import { createRedisStore } from "../src/redis/index.ts";
import { REDIS } from "./servers/redis.ts";

const skipReason = REDIS.missing === undefined ? "" : `: skipped, ${REDIS.missing}`;

describe.skipIf(skipReason !== "")(`a Redis Cluster of three nodes${skipReason}`, () => {
  let cluster: RedisCluster;
  let cleanups: (() => Promise<void>)[] = [];

  beforeAll(async () => {
    cluster = await RedisCluster.start();
  });
  afterEach(async () => {
    for (const close of cleanups) await close();
    cleanups = [];
  });
  afterAll(() => cluster.stop());

  /** Opens locks with their own client, as a separate process would. */
  async function openLocks(): Promise<Locks> {
    const client = createCluster({
      rootNodes: cluster.ports.map((port) => ({ url: `redis://127.0.0.1:${port}` })),
    });
    await client.connect();
    const store = createRedisStore(client);
    const locks = createLocks(store, { ttlMs: 60_000 });
    cleanups.push(async () => {
      await locks.stop();
      await store.close();
      client.destroy();
    });
    return locks;
  }

  it.each([
    ["first to last", (keys: string[]) => keys.toSorted()],
    ["last to first", (keys: string[]) => keys.toSorted().toReversed()],
  ])("a held lock is never granted twice while its slot migrates, keys %s", async (_, sorted) => {
    const ada = await openLocks();
    const bob = await openLocks();
    const newcomers = [await openLocks(), await openLocks()];
    await newcomers[0]!.mutex("other").run(() => {}); // Opens its session before the migration.
    const held = await ada.mutex("m").acquire();
    const waiting = bob.mutex("m").acquire();
    while ((await ada.mutex("m").list()).length < 2);
    let isHeldByOthers = false;
    waiting.then(
      () => (isHeldByOthers = true),
      () => {},
    );

    let steps = 0;
    await cluster.moveSlotOf("{quorate:locks}", sorted, async () => {
      steps++;
      for (const locks of newcomers) {
        const granted = await locks
          .mutex("m")
          .tryAcquire()
          .catch(() => null);
        expect(granted).toBeNull();
      }
      expect(isHeldByOthers).toBe(false);
    });
    expect(steps).toBeGreaterThan(4);

    await held.check();
    expect(isHeldByOthers).toBe(false);
    await held.release();
    expect((await waiting).token).toBeGreaterThan(held.token);
  });
});
