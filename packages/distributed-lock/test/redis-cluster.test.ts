/** @module-tag long */
import { RedisCluster } from "@quorate/servers/redis-cluster";
import { createCluster } from "redis";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import { createLocks, type Locks } from "../src/index.ts";
import { createRedisStore } from "../src/redis/index.ts";
import { REDIS } from "./servers/redis.ts";

const leftOut = REDIS.missing === undefined ? "" : `: left out, ${REDIS.missing}`;

describe.skipIf(leftOut !== "")(`a Redis Cluster of three nodes${leftOut}`, () => {
  let cluster: RedisCluster;
  let closing: (() => Promise<void>)[] = [];

  beforeAll(async () => {
    cluster = await RedisCluster.start();
  });
  afterEach(async () => {
    for (const close of closing) await close();
    closing = [];
  });
  afterAll(() => cluster.stop());

  /** As of a process of their own. */
  async function locksOfOne(): Promise<Locks> {
    const client = createCluster({
      rootNodes: cluster.ports.map((port) => ({ url: `redis://127.0.0.1:${port}` })),
    });
    await client.connect();
    const store = createRedisStore(client);
    const locks = createLocks(store, { ttlMs: 60_000 });
    closing.push(async () => {
      await locks.stop();
      await store.close();
      client.destroy();
    });
    return locks;
  }

  it.each([
    ["first to last", (keys: string[]) => keys.toSorted()],
    ["last to first", (keys: string[]) => keys.toSorted().toReversed()],
  ])("nobody gets a lock that is held while its slot moves, keys %s", async (_, sorted) => {
    const [ada, bob] = [await locksOfOne(), await locksOfOne()];
    const newcomers = [await locksOfOne(), await locksOfOne()];
    await newcomers[0]!.mutex("other").run(() => {}); // it has a session already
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
        const got = await locks
          .mutex("m")
          .tryAcquire()
          .catch(() => null);
        expect(got).toBeNull();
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
