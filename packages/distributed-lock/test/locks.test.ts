import { getEventListeners } from "node:events";
import { describe, expect, it } from "vitest";
import { Aborted, AcquireTimeout, LockError, LockLost, whileLeading } from "../src/index.ts";
import { LockWorld, TTL_MS } from "./lock-world.ts";

describe("a mutex", () => {
  it("costs one join and one leave when it is uncontended", async () => {
    const { locks, flaky } = new LockWorld().process();
    await locks.mutex("m").run(() => {});
    await locks.semaphore("s", 5).run(() => {}, { permits: 2 });
    expect(flaky.calls).toEqual(["openSession", "join", "leave", "join", "leave"]);
  });

  it("has one holder at a time, in FIFO order, with increasing tokens", async () => {
    const world = new LockWorld();
    const served: string[] = [];
    const tokens: bigint[] = [];
    const work = async (name: string): Promise<void> => {
      const { locks } = world.process();
      await locks.mutex("m").run(({ token }) => {
        served.push(name);
        tokens.push(token);
        return new Promise<void>((resolve) => world.clock.setTimer(500, resolve));
      });
    };
    const all = Promise.all(["ada", "bob", "cyd", "dan"].map(work));
    await world.clock.advance(5_000);
    await all;
    expect(served).toEqual(["ada", "bob", "cyd", "dan"]);
    expect(tokens).toEqual(tokens.toSorted((a, b) => Number(a - b)));
    expect(new Set(tokens).size).toBe(4);
  });

  it("is renewed while it is held, and available immediately after a release", async () => {
    const world = new LockWorld();
    const ada = world.process().locks;
    const bob = world.process().locks;
    const held = await ada.mutex("m").acquire();
    await world.clock.advance(10 * TTL_MS);
    expect(held.isValid).toBe(true);
    expect(held.validUntil).toBeGreaterThan(10 * TTL_MS);
    await held.check();
    expect(await bob.mutex("m").tryAcquire()).toBeNull();
    await held.release();
    await held.release();
    expect(held.signal.reason).toMatchObject({ name: "AbortError" });
    expect(held.isValid).toBe(false);
    await expect(bob.mutex("m").tryAcquire()).resolves.toMatchObject({ isValid: true });
  });

  it.each(["mutex", "semaphore", "mutexes", "read lock", "election"])(
    "a %s aborts its signal at a release or a failure, but not when its work has finished",
    async (kind) => {
      const { locks } = new LockWorld().process();
      const lock = {
        mutex: locks.mutex("m"),
        semaphore: locks.semaphore("m", 2),
        mutexes: locks.mutexes(["a", "b"]),
        "read lock": locks.readWriteLock("m").read,
        election: locks.election("m"),
      }[kind]!;
      const result = await lock.run(async (held) => {
        const { signal } = held;
        signal.addEventListener("abort", () => void held.release());
        const released = held.release();
        const { aborted } = signal;
        await released;
        return aborted;
      });
      expect(result).toBe(true);
      expect((await lock.run(({ signal }) => signal)).aborted).toBe(false);
      expect((await lock.run((held) => held)).signal.aborted).toBe(false);
      const failed = await lock.run(({ signal }) => Promise.reject(signal)).catch((error) => error);
      expect(failed.aborted).toBe(true);
      const held = await ("campaign" in lock ? lock.campaign() : lock.acquire());
      const { signal } = held;
      await held[Symbol.asyncDispose]();
      await locks.stop();
      expect(signal.aborted).toBe(kind === "election");
    },
  );

  it("a job's signal does not abort when it has finished, but a failed leader's does", async () => {
    const { locks } = new LockWorld().process();
    const result = await locks.once("job", 1, ({ signal }) => signal);
    expect(result).toMatchObject({ value: { aborted: false } });
    const leading = whileLeading(locks.election("e"), ({ signal }) => Promise.reject(signal));
    await expect(leading).rejects.toMatchObject({ aborted: true });
  });

  it("`run` rethrows the body's error even if the release fails", async () => {
    const world = new LockWorld();
    const { locks, flaky } = world.process();
    const mutex = locks.mutex("m");
    const broken = mutex.run(() => {
      flaky.fate = (method) => (method === "leave" ? "refused" : "answered");
      throw new Error("the body's own");
    });
    const outcome = expect(broken).rejects.toThrow("the body's own");
    await world.clock.advance(2_000);
    await outcome;
  });

  it("distinguishes AcquireTimeout and Aborted (never held) from LockLost", async () => {
    const world = new LockWorld();
    const ada = world.process();
    const bob = world.process();
    const held = await ada.locks.mutex("m").acquire();
    const late = bob.locks.mutex("m").acquire({ waitMs: 1_000 });
    const controller = new AbortController();
    const abortable = bob.locks.mutex("m").acquire({ signal: controller.signal });
    const timedOut = expect(late).rejects.toBeInstanceOf(AcquireTimeout);
    await world.clock.advance(1_000);
    await timedOut;
    controller.abort(new Error("no longer wanted"));
    const aborted = await abortable.catch((error: unknown) => error);
    expect(aborted).toBeInstanceOf(Aborted);
    expect(aborted).toMatchObject({ code: "aborted", cause: new Error("no longer wanted") });
    ada.flaky.fate = () => "lost";
    await world.clock.advance(TTL_MS);
    expect(held.signal.reason).toBeInstanceOf(LockLost);
    expect(held.signal.reason).toBeInstanceOf(LockError);
    expect(held.signal.reason).toMatchObject({ code: "lock-lost", cause: "unreachable" });
    await expect(held.check()).rejects.toBeInstanceOf(LockLost);
  });

  it("is released when the last of its handles is", async () => {
    const world = new LockWorld();
    const ada = world.process().locks;
    const bob = world.process().locks;
    const outer = await ada.mutex("m").acquire();
    const inner = outer.reenter();
    expect(inner.token).toBe(outer.token);
    await outer.release();
    expect(inner.isValid).toBe(true);
    expect(await bob.mutex("m").tryAcquire()).toBeNull();
    await inner.release();
    await expect(bob.mutex("m").tryAcquire()).resolves.not.toBeNull();
  });

  it("lists its holder and waiters, and can be revoked by another process", async () => {
    const world = new LockWorld();
    const ada = world.process().locks;
    const bob = world.process().locks;
    const held = await ada.mutex("m").acquire({ metadata: "ada:80" });
    const waiting = bob.mutex("m").acquire({ metadata: "bob:80" });
    await world.clock.advance(TTL_MS);
    const listed = await bob.mutex("m").list();
    expect(listed.map(({ metadata, holds }) => [metadata, holds])).toEqual([
      ["ada:80", true],
      ["bob:80", false],
    ]);
    const released = await bob.mutex("m").forceRelease({ token: held.token });
    expect(released).toMatchObject([{ token: held.token }]);
    await expect(waiting).resolves.toMatchObject({ isValid: true });
    await world.clock.advance(100);
    expect(held.signal.reason).toMatchObject({ cause: "revoked" });
  });

  it("with 1,000 waiters, each release wakes exactly one and costs two store calls", async () => {
    const world = new LockWorld();
    const { locks, flaky } = world.process({ ttlMs: 1_000_000 });
    const mutex = locks.mutex("m");
    const first = await mutex.acquire();
    const served: number[] = [];
    const all = Promise.all(
      Array.from({ length: 1_000 }, (_, at) => mutex.run(() => void served.push(at))),
    );
    const counts = (method: string): number => flaky.calls.filter((call) => call === method).length;
    while (counts("whenGone") < 1_000) await world.clock.advance(0);
    flaky.calls.length = 0;
    await first.release();
    await world.until(all);
    expect(served).toEqual(Array.from({ length: 1_000 }, (_, at) => at));
    expect(counts("leave")).toBe(1_001);
    expect(counts("standing")).toBe(1_000);
    expect(flaky.calls).toHaveLength(2_001);
  });

  it("uses the metadata of createLocks unless a call passes its own", async () => {
    const { locks } = new LockWorld().process({ metadata: "ada" });
    const all = [locks.mutex("a"), locks.semaphore("b", 2), locks.mutex("c"), locks.mutex("d")];
    await all[0]!.acquire();
    await all[1]!.acquire();
    await locks.mutexes(["c"]).acquire();
    await all[3]!.acquire({ metadata: "" });
    const listed = await Promise.all(all.map((lock) => lock.list()));
    expect(listed.flat().map(({ metadata }) => metadata)).toEqual(["ada", "ada", "ada", ""]);
  });

  it("rejects a caller when maxWaiting callers are already waiting", async () => {
    const world = new LockWorld();
    const { locks } = world.process({ maxWaiting: 1 });
    const held = await locks.mutex("m").acquire();
    const waiting = locks.mutex("m").acquire();
    await expect(locks.mutex("n").acquire()).rejects.toMatchObject({ code: "overloaded" });
    await held.release();
    await expect(waiting).resolves.toBeDefined();
  });

  it("stop rejects waiters and releases locks that were taken with acquire", async () => {
    const world = new LockWorld();
    const ada = world.process().locks;
    const bob = world.process().locks;
    const held = await ada.mutex("m").acquire();
    const waiting = expect(ada.mutex("m").acquire()).rejects.toMatchObject({ code: "stopped" });
    const next = bob.mutex("m").acquire();
    await ada.stop();
    await waiting;
    expect(held.signal.reason).toMatchObject({ cause: "revoked" });
    await expect(next).resolves.toMatchObject({ isValid: true });
    await expect(ada.mutex("m").acquire()).rejects.toMatchObject({ code: "stopped" });
  });

  it("adds one listener to a signal for any number of callers, only while they wait", async () => {
    const { locks } = new LockWorld().process();
    const controller = new AbortController();
    const { signal } = controller;
    const held = await locks.mutex("m").acquire({ signal });
    expect(getEventListeners(signal, "abort")).toHaveLength(0);
    const calls = Array.from({ length: 20 }, async () => {
      await locks.mutex("m").list({ signal });
      await locks.mutex("m").run(() => {}, { signal });
    });
    expect(getEventListeners(signal, "abort")).toHaveLength(1);
    controller.abort();
    const outcomes = await Promise.allSettled(calls);
    expect(outcomes.map(({ status }) => status)).toEqual(Array(20).fill("rejected"));
    expect(getEventListeners(signal, "abort")).toHaveLength(0);
    await held.release();
  });

  it.each([
    [{ ttlMs: 1 }, "ttlMs"],
    [{ waitMs: -1 }, "waitMs"],
    [{ metadata: "é".repeat(2_500) }, "metadata must be at most 4096 bytes of UTF-8, not 5000"],
    [
      { metadata: "done \ud83d" },
      "metadata must be valid Unicode, but index 5 is a lone surrogate",
    ],
  ])("rejects the options %o", async (options, named) => {
    const { locks } = new LockWorld().process();
    const rejected = locks.mutex("m").acquire(options);
    await expect(rejected).rejects.toMatchObject({ code: "invalid-option" });
    await expect(rejected).rejects.toThrow(named);
  });

  it.each(["", "a\nb", "\ud800", "é".repeat(128)])("rejects the name %j", (name) => {
    const { locks } = new LockWorld().process();
    expect(() => locks.mutex(name)).toThrow(LockError);
  });
});
