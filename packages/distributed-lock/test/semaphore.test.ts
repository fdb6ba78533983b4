import { setImmediate as settle } from "node:timers/promises";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { createLocks, FencedResource, type HeldLock, type Semaphore } from "../src/index.ts";
import { StoreError } from "../src/store/store-error.ts";
import { FlakyStore } from "./flaky-store.ts";
import { LockWorld, TTL_MS } from "./lock-world.ts";

/** Returns each contender's permits, in parentheses if it is waiting. */
async function queueOf(semaphore: Semaphore): Promise<string> {
  const contenders = await semaphore.list();
  return contenders.map(({ permits, holds }) => (holds ? permits : `(${permits})`)).join(" ");
}

describe("a semaphore", () => {
  it("grants several permits atomically, and lets no smaller request overtake", async () => {
    const world = new LockWorld();
    const ada = world.process().locks.semaphore("s", 5);
    const bob = world.process().locks.semaphore("s", 5);
    const first = await ada.acquire({ permits: 3 });
    const large = bob.acquire({ permits: 4 });
    await settle();
    expect(await ada.tryAcquire()).toBeNull();
    const small = ada.run(() => queueOf(ada));
    await settle();
    expect(await queueOf(ada)).toBe("3 (4) (1)");
    await first.release();
    expect(await small).toBe("4 1");
    expect(await ada.tryAcquire({ permits: 2 })).toBeNull();
    await (await large).release();
    expect(await ada.tryAcquire({ permits: 5 })).not.toBeNull();
  });

  it("matches a naive FIFO semaphore for any requests, releases and aborts", async () => {
    const step = fc.oneof(
      fc.record({ process: fc.nat(2), permits: fc.constantFrom(1, 1, 2, 3) }),
      fc.record({ process: fc.nat(2), permits: fc.constant(1) }),
      fc.record({ remove: fc.nat() }),
    );
    const check = fc.property(fc.array(step, { minLength: 25 }), async (steps) => {
      const world = new LockWorld();
      const semaphores = [0, 1, 2].map(() => world.process().locks.semaphore("s", 3));
      const queue: { permits: number; controller: AbortController; held?: HeldLock }[] = [];
      for (const next of steps) {
        if ("remove" in next) {
          const [removed] = queue.splice(next.remove % Math.max(1, queue.length), 1);
          removed?.controller.abort();
          await removed?.held?.release();
        } else {
          const { permits } = next;
          const entry: (typeof queue)[number] = { permits, controller: new AbortController() };
          queue.push(entry);
          semaphores[next.process]!.acquire({ permits, signal: entry.controller.signal }).then(
            (held) => (entry.held = held),
            () => {},
          );
        }
        await settle();
        let taken = 0;
        const expected = queue.map(({ permits }) => (taken += permits) <= 3);
        expect(queue.map(({ held }) => held !== undefined)).toEqual(expected);
      }
    });
    await fc.assert(check, { seed: 1, numRuns: 15 });
  });

  it.each([
    [{ permits: 4 }, "permits must be an integer from 1 to 3, not 4"],
    [{ permits: 0 }, "permits must be an integer from 1 to 3, not 0"],
    [{ permits: "2" }, 'permits must be an integer from 1 to 3, not "2"'],
    [{ weight: 2 }, "unknown option"],
    [{ permits: 2, metadata: "x".repeat(4_096) }, "metadata must be at most 4078 bytes"],
  ])("rejects invalid request %# without calling the store", async (options, message) => {
    const { locks, flaky } = new LockWorld().process();
    const semaphore = locks.semaphore("s", 3);
    await expect(semaphore.acquire(options as never)).rejects.toThrow(message);
    await expect(semaphore.tryAcquire(options as never)).rejects.toThrow(message);
    expect(flaky.calls).toEqual([]);
  });

  it("stores one-permit metadata unchanged, and lists all metadata without the prefix", async () => {
    const world = new LockWorld();
    const semaphore = world.process().locks.semaphore("s", 9);
    await semaphore.acquire({ metadata: "ada" });
    await semaphore.acquire({ metadata: "bob", permits: 3 });
    await semaphore.acquire({ metadata: "quorate-permits=9;" });
    expect((await world.store.contenders("s", 9)).map(({ metadata }) => metadata)).toEqual([
      "ada",
      "quorate-permits=3;bob",
      "quorate-permits=1;quorate-permits=9;",
    ]);
    expect(await semaphore.list()).toMatchObject([
      { metadata: "ada", permits: 1 },
      { metadata: "bob", permits: 3 },
      { metadata: "quorate-permits=9;", permits: 1, holds: true },
    ]);
  });

  it("fences off a revoked holder, and not the holders that remain", async () => {
    const world = new LockWorld();
    const semaphore = world.process().locks.semaphore("s", 4);
    const resource = new FencedResource();
    const kept = await semaphore.acquire();
    const revoked = await semaphore.acquire({ permits: 3 });
    const waiting = semaphore.acquire({ permits: 2 });
    await semaphore.forceRelease({ token: revoked.token });
    const holders = [await waiting, kept, revoked];
    expect(holders.map((held) => resource.accepts(held))).toEqual([true, true, false]);
  });

  it("requeues a waiter whose entry was removed instead of admitting it", async () => {
    const world = new LockWorld();
    const semaphore = world.process().locks.semaphore("s", 2);
    const held = await semaphore.acquire({ permits: 2 });
    const waiting = semaphore.acquire();
    await settle();
    const entry = (await world.store.contenders("s", 2))[1]!;
    await world.store.leave(entry, entry.token);
    await held.release();
    expect((await waiting).token).toBeGreaterThan(entry.token);
  });

  it("does not admit a waiter whose token a failover has given to another holder", async () => {
    const [primary, replica] = [new LockWorld(), new LockWorld()];
    let { store } = primary;
    const failingOver = new Proxy(store, {
      get: (_, name) => Reflect.get(new FlakyStore().to(store), name) as unknown,
    });
    const semaphore = createLocks(failingOver, {}, { clock: primary.clock }).semaphore("s", 2);
    await semaphore.acquire({ permits: 2 });
    const waiting = semaphore.acquire();
    await settle();

    await replica.store.openSession(TTL_MS); // The replica has the session, but neither join.
    const other = replica.process().locks.semaphore("s", 2);
    await other.acquire();
    const reissued = await other.acquire();
    store = replica.store;
    await primary.process().locks.semaphore("s", 2).forceRelease(); // Wakes the waiter.
    await settle();
    expect(await queueOf(other)).toBe("1 1 (1)");
    await reissued.release();
    expect((await waiting).token).toBeGreaterThan(reissued.token);
  });

  it.each(["release", "forceRelease"])("wakes a waiter after a local holder's %s", async (how) => {
    const world = new LockWorld();
    const { locks, flaky } = world.process();
    const semaphore = locks.semaphore("s", 3);
    const held = [await semaphore.acquire(), await semaphore.acquire(), await semaphore.acquire()];
    const waiting = semaphore.acquire();
    await settle();
    expect(flaky.calls.filter((call) => call === "whenGone")).toHaveLength(1);
    await (how === "release"
      ? held[2].release()
      : semaphore.forceRelease({ token: held[2].token }));
    await world.until(waiting);
    expect(world.clock.now()).toBeLessThan(how === "release" ? 100 : 500);
  });

  it("retries a failed read for waiters, and rejects them if it is permanent", async () => {
    const world = new LockWorld();
    const { locks, flaky } = world.process();
    const semaphore = locks.semaphore("s", 3);
    await semaphore.acquire();
    flaky.fate = (method) => (method === "contenders" ? "refused" : "answered");
    const waiting = semaphore.acquire();
    await world.clock.advance(100);
    expect(flaky.calls.filter((call) => call === "contenders").length).toBeGreaterThan(1);
    flaky.fate = () => "answered";
    await world.until(waiting);
    const denied = new StoreError("refused", "permission denied");
    flaky.fate = (method) => (method === "contenders" ? denied : "answered");
    await expect(semaphore.acquire()).rejects.toMatchObject({ code: "refused", cause: denied });
    expect(await world.store.contenders("s", 9)).toHaveLength(2);
  });
});

describe("the store calls of a semaphore", () => {
  it.each([10, 100, 1_000])("are at most 4 per job with %d permits", async (total) => {
    const world = new LockWorld();
    const { locks, flaky } = world.process({ ttlMs: 1_000_000 });
    const semaphore = locks.semaphore("s", total);
    const jobs = total + 50;
    const held = Array.from({ length: jobs }, () => semaphore.acquire());
    await held[total - 1];
    // Releasing one at a time is the worst case, because no two releases share a read.
    for (let index = 0; index < 50; index++) {
      await (await held[index]!).release();
      await held[total + index];
    }
    const count = (method: string): number => flaky.calls.filter((call) => call === method).length;
    expect(count("whenGone")).toBeLessThanOrEqual(jobs);
    expect(count("contenders") + count("standing")).toBeLessThanOrEqual(jobs);
    expect(count("join") + count("leave")).toBe(jobs + 50);
  });

  it("do not include a watch of every holder for each new waiter", async () => {
    const world = new LockWorld();
    const { locks, flaky } = world.process();
    const semaphore = locks.semaphore("s", 50);
    const held = await Promise.all(Array.from({ length: 50 }, () => semaphore.acquire()));
    for (const oldest of held.slice(0, 20)) {
      const waiting = semaphore.acquire();
      await settle();
      await oldest.release();
      await waiting;
    }
    expect(flaky.calls.filter((call) => call === "whenGone").length).toBeLessThanOrEqual(70);
  });

  it("come from at most as many processes as there are permits after a release", async () => {
    const world = new LockWorld();
    const held = await world.process().locks.semaphore("s", 2).acquire({ permits: 2 });
    const processes = Array.from({ length: 20 }, () => world.process());
    for (const { locks } of processes) void locks.semaphore("s", 2).acquire();
    await settle();
    for (const { flaky } of processes) flaky.calls.length = 0;
    await held.release();
    await settle();
    expect(processes.filter(({ flaky }) => flaky.calls.length > 0)).toHaveLength(2);
  });
});
