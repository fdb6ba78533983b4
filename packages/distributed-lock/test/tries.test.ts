import { pick, seededRandom } from "@quorate/runtime";
import { describe, expect, it } from "vitest";
import { noticeQueueOf } from "../src/core/tries.ts";
import { LockWorld, TTL_MS } from "./lock-world.ts";
import { judgeTries, overriding, WORKLOADS } from "./try-histories.ts";

function worldWithoutJoinIfFree() {
  const world = new LockWorld();
  world.store = overriding(world.store, { joinIfFree: undefined });
  return world;
}

describe.each([
  ["decides", () => new LockWorld()],
  ["has only the required methods", worldWithoutJoinIfFree],
])("on a store that %s", (_, createWorld) => {
  it.each(Object.keys(WORKLOADS))(
    "tries of %s are linearizable at any latency",
    async (workload) => {
      for (let seed = 0; seed < (workload === "many names" ? 2 : 8); seed++) {
        const world = createWorld();
        const random = seededRandom(seed);
        const processes = [1, 2, 3].map(() => {
          const { locks, flaky } = world.process({ requestTimeoutMs: 600_000 });
          flaky.fate = () => world.sleep(pick(random, [1, 1, 1, 5, 30]) * random.next());
          return locks;
        });
        const verdict = await world.until(
          judgeTries(processes, workload, { seed, calls: 12 }),
          100,
        );
        expect(verdict, `seed ${seed}`).toBe("linearizable");
      }
    },
  );

  it.each([1, 10, 300])("a burst of tries gets exactly the %i free permits", async (total) => {
    const semaphore = createWorld().process().locks.semaphore("s", total);
    const held = await Promise.all(Array.from({ length: 400 }, () => semaphore.tryAcquire()));
    expect(held.filter(Boolean)).toHaveLength(total);
    expect(await semaphore.list()).toHaveLength(total);
  });

  it("the requests of a burst on a held lock do not grow with its size", async () => {
    const { locks, flaky } = createWorld().process();
    await locks.mutex("m").acquire();
    const requestsOf = async (length) => {
      flaky.calls.length = 0;
      await Promise.all(Array.from({ length }, () => locks.mutex("m").tryAcquire()));
      return flaky.calls.length;
    };
    expect(await requestsOf(2_000)).toBe(await requestsOf(20));
  });

  it("a whole burst rejects after one timeout if the store is silent", async () => {
    const world = createWorld();
    const { locks, flaky } = world.process({ ttlMs: 60_000 });
    await locks.mutex("m").run(() => {});
    flaky.fate = () => "lost";
    const codes = Array.from({ length: 100 }, () =>
      locks
        .mutex("m")
        .tryAcquire()
        .catch(({ code }) => code),
    );
    await world.clock.advance(2_500);
    expect(new Set(await Promise.all(codes))).toEqual(new Set(["unreachable"]));
  });

  it("a try of a held lock writes nothing", async () => {
    const { locks, flaky } = createWorld().process();
    await locks.mutex("m").acquire();
    flaky.fate = (method) => (["join", "leave"].includes(method) ? "refused" : "answered");
    expect(await locks.mutex("m").tryAcquire()).toBeNull();
  });

  it("a try whose response is lost rejects, and leaves the lock free", async () => {
    const world = createWorld();
    const { locks, flaky } = world.process();
    const both = locks.mutexes(["a", "b"]);
    flaky.fate = (method) => (method.startsWith("join") ? "answer-lost" : "answered");
    await expect(world.until(both.tryAcquire())).rejects.toMatchObject({ code: "unreachable" });
    flaky.fate = () => "answered";
    expect(await both.tryAcquire()).not.toBeNull();
  });
});

it("a try that cannot leave reports mayBlockMs, and counts as a holder until its session ends", async () => {
  const world = worldWithoutJoinIfFree();
  const [ada, bob] = [world.process(), world.process()];
  await ada.locks.mutex("b").acquire();
  bob.flaky.fate = (method) => (["leave", "keepAlive"].includes(method) ? "lost" : "answered");
  const trying = world.until(bob.locks.mutexes(["a", "b"]).tryAcquire());
  await expect(trying).rejects.toMatchObject({ code: "unreachable", mayBlockMs: TTL_MS });
  expect(await world.until(ada.locks.mutex("a").tryAcquire())).toBeNull();
  await world.clock.advance(TTL_MS);
  expect(await ada.locks.mutex("a").tryAcquire()).not.toBeNull();
});

it("a try does not share a busy result that is older than its call", async () => {
  const world = new LockWorld();
  const { store } = world;
  const joinIfFree = async (request) => {
    const result = await store.joinIfFree(request);
    await world.sleep(100);
    return result;
  };
  world.store = overriding(store, { joinIfFree });
  const mutex = world.process().locks.mutex("m");
  const held = await mutex.acquire();
  const tries = Array.from({ length: 50 }, () => mutex.tryAcquire());
  await world.clock.advance(150);
  await held.release();
  tries.push(mutex.tryAcquire());
  expect((await world.until(Promise.all(tries))).filter(Boolean)).toHaveLength(1);
});

it("the notices of the longest name have a valid name", () => {
  expect(noticeQueueOf("€".repeat(85))).toBe(`${"€".repeat(82)}/!tries`);
});
