import { describe, expect, it } from "vitest";
import { AcquireTimeout, FencedResource, LockLost } from "../../src/index.ts";
import type { Workbench } from "./workbench.ts";

const TTL_MS = 10_000;

/** Tests every kind of lock on a real server, with a separate client for each process. */
export function recipeCases(bench: Workbench): void {
  describe("the locks", () => {
    it("a mutex has one holder at a time, and its tokens increase", async () => {
      const all = [await bench.locks({ ttlMs: TTL_MS }), await bench.locks({ ttlMs: TTL_MS })];
      let holders = 0;
      const tokens: bigint[] = [];
      const work = Array.from({ length: 12 }, (_, at) =>
        all[at % 2]!.mutex("mutex").run(async ({ token }) => {
          expect(++holders).toBe(1);
          tokens.push(token);
          await new Promise((resolve) => setImmediate(resolve));
          holders--;
        }),
      );
      await Promise.all(work);
      expect(tokens).toHaveLength(12);
      expect(tokens).toEqual(tokens.toSorted((a, b) => Number(a - b)));
      expect(new Set(tokens).size).toBe(12);
    });

    it("a mutex is granted in FIFO order, and never early", async () => {
      const ada = await bench.locks({ ttlMs: TTL_MS });
      const bob = await bench.locks({ ttlMs: TTL_MS });
      const mutex = ada.mutex("order");
      const held = await mutex.acquire();
      const served: number[] = [];
      const waiting: Promise<void>[] = [];
      for (let at = 0; at < 6; at++) {
        const locks = at % 2 === 0 ? ada : bob;
        waiting.push(locks.mutex("order").run(() => void served.push(at)));
        while ((await mutex.list()).length < at + 2)
          await new Promise((next) => setImmediate(next));
      }
      await expect(bob.mutex("order").acquire({ waitMs: 50 })).rejects.toBeInstanceOf(
        AcquireTimeout,
      );
      await expect(bob.mutex("order").tryAcquire()).resolves.toBeNull();
      expect(served).toEqual([]);
      await held.release();
      await Promise.all(waiting);
      expect(served).toEqual([0, 1, 2, 3, 4, 5]);
    });

    it("readers share the lock, a writer excludes them, and later readers wait", async () => {
      const ada = await bench.locks({ ttlMs: TTL_MS });
      const bob = await bench.locks({ ttlMs: TTL_MS });
      const first = await ada.readWriteLock("rw").read.acquire();
      const second = await bob.readWriteLock("rw").read.acquire();
      const writing = ada.readWriteLock("rw").write.acquire();
      while ((await bob.readWriteLock("rw").write.list()).length < 3) {
        await new Promise((next) => setImmediate(next));
      }
      await expect(bob.readWriteLock("rw").read.tryAcquire()).resolves.toBeNull();
      await first.release();
      await second.release();
      const writer = await writing;
      expect(writer.token).toBeGreaterThan(second.token);
      await writer.check();
      const reading = bob.readWriteLock("rw").read.acquire();
      await writer.release();
      await expect(reading).resolves.toMatchObject({ isValid: true });
    });

    it("1,000 concurrent readers all hold the lock", async () => {
      const locks = await bench.locks({ ttlMs: 60_000, requestTimeoutMs: 60_000 });
      const { read, write } = locks.readWriteLock("crowd");
      const held = await Promise.all(Array.from({ length: 1_000 }, () => read.acquire()));
      expect(held.filter(({ isValid }) => isValid)).toHaveLength(1_000);
      await expect(write.tryAcquire()).resolves.toBeNull();
      const waiting = write.acquire();
      await Promise.all(held.map((one) => one.release()));
      expect((await waiting).isValid).toBe(true);
    });

    it("a semaphore has as many holders as permits", async () => {
      const ada = await bench.locks({ ttlMs: TTL_MS });
      const bob = await bench.locks({ ttlMs: TTL_MS });
      const first = await ada.semaphore("permits", 2).acquire();
      await bob.semaphore("permits", 2).acquire();
      await expect(bob.semaphore("permits", 2).tryAcquire()).resolves.toBeNull();
      const third = bob.semaphore("permits", 2).acquire();
      await first.release();
      await expect(third).resolves.toMatchObject({ isValid: true });
    });

    it("a semaphore counts the permits of each holder", async () => {
      const ada = (await bench.locks({ ttlMs: TTL_MS })).semaphore("weights", 1_000);
      const bob = (await bench.locks({ ttlMs: TTL_MS })).semaphore("weights", 1_000);
      const large = await ada.acquire({ permits: 998, metadata: "ada" });
      await expect(bob.tryAcquire({ permits: 3 })).resolves.toBeNull();
      const small = await bob.acquire({ permits: 2 });
      expect(await bob.list()).toMatchObject([{ permits: 998, metadata: "ada" }, { permits: 2 }]);
      const waiting = bob.acquire({ permits: 500 });
      await large.release();
      expect((await waiting).alongside).toEqual([small.ref]);
    });

    it("a semaphore with a long queue never exceeds its permits", async () => {
      const all = [await bench.locks({ ttlMs: TTL_MS }), await bench.locks({ ttlMs: TTL_MS })];
      let taken = 0;
      const jobs = Array.from({ length: 24 }, (_, index) => {
        const permits = 1 + (index % 3);
        const body = async (): Promise<number> => {
          const takenAtStart = (taken += permits);
          await new Promise((resolve) => setImmediate(resolve));
          taken -= permits;
          return takenAtStart;
        };
        return all[index % 2]!.semaphore("long-queue", 4).run(body, { permits });
      });
      expect(Math.max(...(await Promise.all(jobs)))).toBeLessThanOrEqual(4);
    });

    it("an election has one visible leader, and a revoked leader learns of it", async () => {
      const ada = await bench.locks({ ttlMs: TTL_MS });
      const bob = await bench.locks({ ttlMs: TTL_MS });
      const seen = bob.election("chair").observe()[Symbol.asyncIterator]();
      expect((await seen.next()).value).toBeUndefined();
      const leading = await ada.election("chair").campaign({ metadata: "ada:80" });
      expect((await seen.next()).value).toMatchObject({ metadata: "ada:80", token: leading.token });
      const next = bob.election("chair").campaign({ metadata: "bob:80" });
      await bob.mutex("chair").forceRelease({ token: leading.token });
      expect((await next).token).toBeGreaterThan(leading.token);
      await expect(leading.check()).rejects.toBeInstanceOf(LockLost);
      await expect(bob.election("chair").leader()).resolves.toMatchObject({ metadata: "bob:80" });
      await seen.return!(undefined);
    });

    it("a fenced resource rejects the previous holder", async () => {
      const locks = await bench.locks({ ttlMs: TTL_MS });
      const resource = new FencedResource();
      const first = await locks.mutex("fenced").acquire();
      await first.release();
      const second = await locks.mutex("fenced").acquire();
      expect(resource.accepts(second)).toBe(true);
      expect(resource.accepts(first)).toBe(false);
    });
  });
}
