import { type Clock, systemClock } from "@quorate/runtime";
import { startRedis } from "@quorate/servers";
import { RedisCluster } from "@quorate/servers/redis-cluster";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { coordinationStoreCompliance } from "../src/compliance/index.ts";
import { createLocks, type Locks } from "../src/index.ts";
import { createRedisStore } from "../src/redis/index.ts";
import { CONFIGURED_CLIENTS, type Connect, LIBRARIES, type Topology } from "./redis-clients.ts";
import { exitCase } from "./servers/exit-case.ts";
import { REDIS, type SentinelDeployment, startSentinel } from "./servers/redis.ts";

/** Both exceed the test timeout, so only a notification can wake a waiter in time. */
const POLL_MS = 3_000_000;
const TTL_MS = 3_600_000;

const TOPOLOGIES: readonly Topology[] = ["standalone", "Sentinel", "Cluster"];
const skipReason = REDIS.missing === undefined ? "" : `: skipped, ${REDIS.missing}`;

describe.skipIf(skipReason !== "")(`Redis clients${skipReason}`, () => {
  const ports = { standalone: 0, Sentinel: 0, Cluster: 0 };
  let sentinel: SentinelDeployment;
  let servers: readonly { stop(): Promise<void> }[] = [];

  beforeAll(async () => {
    const standalone = await startRedis(["--appendonly", "no"]);
    const cluster = await RedisCluster.start();
    sentinel = await startSentinel();
    servers = [standalone, cluster, sentinel];
    ports.standalone = standalone.port;
    ports.Sentinel = sentinel.port;
    ports.Cluster = cluster.ports[0]!;
  });
  afterAll(async () => {
    for (const server of servers) await server.stop();
  });

  function compliance(name: string, connect: Connect, topology: Topology, keyPrefix = ""): void {
    coordinationStoreCompliance(name, async () => {
      const closers: (() => unknown)[] = [];
      return {
        minTtlMs: REDIS.minTtlMs,
        connect: async () => {
          const opened = await connect(ports[topology], keyPrefix);
          const store = createRedisStore(opened.client, { pollMs: POLL_MS });
          closers.push(
            () => store.close(),
            () => opened.close(),
          );
          return store;
        },
        stop: async () => {
          for (const close of closers) await close();
        },
      };
    });
  }

  for (const [library, connects] of Object.entries(LIBRARIES)) {
    for (const topology of TOPOLOGIES) {
      compliance(`${library}, ${topology}, keyPrefix`, connects[topology], topology, "app:");
    }
  }
  for (const [name, connect] of Object.entries(CONFIGURED_CLIENTS)) {
    compliance(name, connect, "standalone");
  }

  /** Opens one instance for each library. */
  function openInstances(topology: Topology, keyPrefix: string): Promise<Instance[]> {
    const libraries = Object.values(LIBRARIES);
    return Promise.all(libraries.map((one) => open(one[topology], ports[topology], keyPrefix)));
  }

  describe.each(TOPOLOGIES)("different libraries, %s", (topology) => {
    it.each(["", "app:", "{app}:"])(
      "exclude and wake each other, keyPrefix '%s'",
      async (prefix) => {
        const instances = await openInstances(topology, prefix);
        let held = await instances.at(-1)!.locks.mutex("shared").acquire();
        for (const { locks, nextPoll } of instances) {
          expect(await locks.mutex("shared").tryAcquire()).toBeNull();
          const isAsleep = nextPoll();
          const waiting = locks.mutex("shared").acquire();
          await isAsleep;
          await held.release();
          const next = await waiting;
          expect(next.token).toBeGreaterThan(held.token);
          held = next;
        }
      },
    );

    it("do not share locks under different key prefixes", async () => {
      for (const [index, connects] of Object.values(LIBRARIES).entries()) {
        const { locks } = await open(connects[topology], ports[topology], `app${index}:`);
        expect(await locks.mutex("separate").tryAcquire()).not.toBeNull();
      }
    });
  });

  for (const library of ["ioredis", "node-redis"]) {
    for (const topology of TOPOLOGIES) exitCase(`${library} ${topology}`, () => ports[topology]);
  }

  it("a Sentinel client without duplicate(), as in node-redis 5, wakes its waiters", async () => {
    const connect: Connect = async (port, keyPrefix) => {
      const opened = await LIBRARIES["node-redis"]!.Sentinel(port, keyPrefix);
      Object.assign(opened.client, { duplicate: undefined });
      return opened;
    };
    const { locks, nextPoll } = await open(connect, ports.Sentinel, "");
    const held = await locks.mutex("version-5").acquire();
    const isAsleep = nextPoll();
    const waiting = locks.mutex("version-5").acquire();
    await isAsleep;
    await held.release();
    expect((await waiting).token).toBeGreaterThan(held.token);
  });

  // Last, because the deployment can fail over only once.
  it("holders and waiters keep their places through a Sentinel failover that loses no write", async () => {
    const contests = [];
    for (const [index, { locks, nextPoll }] of (await openInstances("Sentinel", "")).entries()) {
      const mutex = locks.mutex(`failover-${index}`);
      const held = await mutex.acquire();
      const isAsleep = nextPoll();
      contests.push({ mutex, held, waiting: mutex.acquire() });
      await isAsleep;
    }
    await sentinel.failOver();
    for (const { mutex, held, waiting } of contests) {
      await expect.poll(() => mutex.list(), { timeout: 60_000 }).toHaveLength(2);
      await held.check();
      await held.release();
      expect((await waiting).token).toBeGreaterThan(held.token);
    }
  });
});

/** Stands for one process. */
interface Instance {
  readonly locks: Locks;
  /** Resolves when a waiter has next checked the queue and scheduled its poll. */
  readonly nextPoll: () => Promise<void>;
}

async function open(connect: Connect, port: number, keyPrefix: string): Promise<Instance> {
  let onPoll = (): void => {};
  const clock: Clock = Object.assign(Object.create(systemClock) as Clock, {
    setTimer: (delayMs: number, callback: () => void) => {
      if (delayMs === POLL_MS) onPoll();
      return systemClock.setTimer(delayMs, callback);
    },
  });
  const opened = await connect(port, keyPrefix);
  const store = createRedisStore(opened.client, { pollMs: POLL_MS }, { clock });
  const locks = createLocks(store, { ttlMs: TTL_MS });
  onTestFinished(async () => {
    await locks.stop();
    await store.close();
    await opened.close();
  });
  return { locks, nextPoll: () => new Promise((resolve) => (onPoll = resolve)) };
}
