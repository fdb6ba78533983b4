import { describe, expect, it } from "vitest";
import { Aborted, AcquireTimeout, createLocks, FencedResource, LockLost } from "../src/index.ts";
import { FlakyStore } from "./flaky-store.ts";
import { PausedClock } from "./paused-clock.ts";
import { LockWorld, TTL_MS } from "./lock-world.ts";

describe("Curator's double leaders", () => {
  it("CURATOR-460: the TTL counts from the last renewal, not from when a failure is noticed", async () => {
    const world = new LockWorld();
    const ada = world.process();
    const bob = world.process();
    const old = await ada.locks.election("e").campaign();
    const next = bob.locks.election("e").campaign();
    let led: Awaited<typeof next> | undefined;
    void next.then((leadership) => (led = leadership));
    await world.clock.advance(2_500);
    ada.flaky.fate = () => "lost"; // Noticed about 1,000 ms later, when a renewal times out.
    for (let passedMs = 0; passedMs < 2 * TTL_MS; passedMs += 10) {
      await world.clock.advance(10);
      expect([old.isValid, led?.isValid ?? false]).not.toEqual([true, true]);
    }
    expect(led?.isValid).toBe(true);
    expect(old.signal.reason).toMatchObject({ cause: "unreachable" });
  });

  it("CURATOR-504, 644: a join that is retried after a lost response adds one contender", async () => {
    const world = new LockWorld();
    const { locks, flaky } = world.process();
    let joins = 0;
    flaky.fate = (method) => (method === "join" && joins++ < 2 ? "answer-lost" : "answered");
    const held = await world.until(locks.mutex("m").acquire());
    expect(joins).toBe(3);
    expect(await locks.mutex("m").list()).toHaveLength(1);
    await held.release();
    expect(await locks.mutex("m").list()).toHaveLength(0);
  });

  it("CURATOR-620, 696: after a loss, a contender of the old session never makes a leader", async () => {
    const world = new LockWorld();
    const ada = world.process();
    const bob = world.process();
    const old = await ada.locks.election("e").campaign();
    // Renewals reach the store, so the old contender stays, but their responses are lost.
    ada.flaky.fate = (method) => (method === "keepAlive" ? "answer-lost" : "answered");
    await world.clock.advance(TTL_MS);
    expect(old.signal.reason).toBeInstanceOf(LockLost);
    ada.flaky.fate = () => "answered";
    const again = ada.locks.election("e").campaign();
    const other = bob.locks.election("e").campaign();
    await world.clock.advance(10);
    expect(await bob.locks.election("e").leader()).toMatchObject({ token: old.token });
    const led = await world.until(again);
    expect(led.token).toBeGreaterThan(old.token);
    await led.release();
    await expect(other).resolves.toMatchObject({ isValid: true });
  });

  it("CURATOR-202: a lost release is retried until the contender is removed", async () => {
    const world = new LockWorld();
    const ada = world.process();
    const bob = world.process();
    const held = await ada.locks.mutex("m").acquire();
    let leaves = 0;
    ada.flaky.fate = (method) => (method === "leave" && leaves++ < 2 ? "lost" : "answered");
    const released = held.release().catch((error: unknown) => error);
    await world.clock.advance(1_000);
    expect(await released).toMatchObject({ code: "unreachable" });
    const next = await world.until(bob.locks.mutex("m").acquire());
    expect(next.token).toBeGreaterThan(held.token);
    expect(world.clock.now()).toBeLessThan(TTL_MS); // The session has not expired yet.
  });
});

describe("problems reported by users of redlock", () => {
  it("an abort takes effect within half a second, even during retries", async () => {
    const world = new LockWorld();
    const { locks, flaky } = world.process();
    flaky.fate = (method) => (method === "openSession" ? "answered" : "lost");
    const controller = new AbortController();
    const acquiring = locks.mutex("m").acquire({ signal: controller.signal });
    await world.clock.advance(500);
    controller.abort();
    const aborted = expect(acquiring).rejects.toBeInstanceOf(Aborted);
    await world.clock.advance(500);
    await aborted;
  });

  it("the signal aborts at the deadline, even if no renewal has failed yet", async () => {
    const world = new LockWorld();
    const { locks, flaky } = world.process();
    const held = await locks.mutex("m").acquire();
    flaky.fate = () => "lost"; // Requests neither succeed nor fail.
    let abortedAtMs = 0;
    held.signal.addEventListener("abort", () => (abortedAtMs = world.clock.now()));
    const { validUntil } = held;
    await world.clock.advance(2 * TTL_MS);
    expect(abortedAtMs).toBe(validUntil);
    expect(abortedAtMs).toBeLessThan(TTL_MS);
  });

  it("disposing of a lost lock returns immediately and calls no store method", async () => {
    const world = new LockWorld();
    const { locks, flaky } = world.process();
    const held = await locks.mutex("m").acquire();
    flaky.fate = () => "lost";
    await world.clock.advance(TTL_MS);
    flaky.calls.length = 0;
    await held[Symbol.asyncDispose]();
    await held.release();
    expect(flaky.calls).toEqual([]);
  });

  it("`run` rejects if the lock was lost before the body finished", async () => {
    const world = new LockWorld();
    const { locks, flaky } = world.process();
    const running = locks.mutex("m").run(async () => {
      flaky.fate = () => "lost";
      await world.clock.advance(TTL_MS);
      return "done";
    });
    await expect(running).rejects.toMatchObject({ code: "lock-lost", cause: "unreachable" });
  });

  it("with the store down, a wait times out and tryAcquire rejects", async () => {
    const world = new LockWorld();
    const { locks, flaky } = world.process();
    flaky.fate = () => "refused";
    const late = expect(locks.mutex("m").acquire({ waitMs: 500 })).rejects.toBeInstanceOf(
      AcquireTimeout,
    );
    await world.clock.advance(500);
    await late;
    await expect(locks.mutex("m").tryAcquire()).rejects.toMatchObject({ code: "unreachable" });
  });
});

describe("Jepsen's findings", () => {
  it("a waiter whose session has expired does not get the lock when it is woken", async () => {
    const world = new LockWorld();
    const ada = world.process();
    const bob = world.process();
    const held = await ada.locks.mutex("m").acquire();
    const waiting = bob.locks.mutex("m").acquire();
    await world.clock.advance(10);
    const [, old] = await ada.locks.mutex("m").list();
    bob.flaky.fate = (method) => (method === "keepAlive" ? "lost" : "answered");
    await world.clock.advance(TTL_MS);
    await held.release();
    const got = await world.until(waiting);
    expect(got.token).toBeGreaterThan(old!.token);
    await got.check();
  });

  it("a process that is paused beyond its TTL during a join does not get the lock", async () => {
    const world = new LockWorld();
    const clock = new PausedClock(world.clock);
    const flaky = new FlakyStore();
    const locks = createLocks(flaky.to(world.store), { ttlMs: TTL_MS }, { clock });
    let respond!: () => void;
    const late = new Promise<void>((resolve) => (respond = resolve));
    let joins = 0;
    flaky.fate = (method) => (method === "join" && joins++ === 0 ? late : "answered");
    const waiting = locks.mutex("m").acquire();
    await world.clock.advance(10);
    clock.pause(2 * TTL_MS); // The response is handled before any timer fires.
    respond();
    const held = await world.until(waiting);
    expect(held.isValid).toBe(true);
    expect(joins).toBe(2);
    clock.pause(2 * TTL_MS);
    expect(held.signal.aborted).toBe(false);
    expect(held.isValid).toBe(false);
    expect(held.signal.reason).toBeInstanceOf(LockLost);
    await expect(held.check()).rejects.toBeInstanceOf(LockLost);
    const run = locks.mutex("n").run(() => clock.pause(2 * TTL_MS));
    await expect(world.until(run)).rejects.toBeInstanceOf(LockLost);
  });

  it("the writes of a holder that was paused beyond its TTL are rejected", async () => {
    const world = new LockWorld();
    const ada = world.process();
    const bob = world.process();
    const resource = new FencedResource();
    const paused = await ada.locks.mutex("m").acquire();
    expect(resource.accepts(paused)).toBe(true);
    ada.flaky.fate = () => "lost";
    const next = await world.until(bob.locks.mutex("m").acquire());
    expect(resource.accepts(next)).toBe(true);
    expect(resource.accepts(paused)).toBe(false);
    expect(() => resource.assertAccepts(paused)).toThrow("older");
    expect(resource.accepts(next)).toBe(true);
  });
});

describe("failures of holders and waiters", () => {
  it("the lock of a crashed holder is available after its TTL", async () => {
    const world = new LockWorld();
    const ada = world.process();
    const bob = world.process();
    await ada.locks.mutex("m").acquire();
    ada.flaky.fate = () => "lost";
    await world.until(bob.locks.mutex("m").acquire(), 1);
    expect(world.clock.now()).toBeLessThanOrEqual(TTL_MS + 10);
  });

  it("Chubby's lock-delay applies after a loss, but not after a release", async () => {
    const world = new LockWorld();
    const ada = world.process({ lockDelayMs: 2_000 });
    const bob = world.process();
    const clean = await ada.locks.mutex("m").acquire();
    await clean.release();
    await (await bob.locks.mutex("m").acquire()).release();
    expect(world.clock.now()).toBe(0);
    const held = await ada.locks.mutex("m").acquire();
    ada.flaky.fate = () => "lost";
    await world.until(bob.locks.mutex("m").acquire(), 1);
    expect(held.validUntil).toBeLessThanOrEqual(TTL_MS);
    expect(world.clock.now()).toBeGreaterThanOrEqual(TTL_MS + 2_000);
    expect(world.clock.now()).toBeLessThanOrEqual(TTL_MS + 2_010);
  });

  it("a join that arrives after its caller timed out blocks no other caller", async () => {
    const world = new LockWorld();
    const ada = world.process();
    const bob = world.process();
    await (await ada.locks.mutex("other").acquire()).release();
    let arrive!: () => void;
    const late = new Promise<void>((resolve) => (arrive = resolve));
    ada.flaky.fate = (method) => (method === "join" ? late : "answered");
    const waiting = expect(ada.locks.mutex("m").acquire({ waitMs: 100 })).rejects.toBeInstanceOf(
      AcquireTimeout,
    );
    await world.clock.advance(100);
    await waiting;
    arrive();
    await world.clock.advance(10);
    expect(await bob.locks.mutex("m").list()).toEqual([]);
    await expect(bob.locks.mutex("m").tryAcquire()).resolves.not.toBeNull();
  });

  it("a join that arrives after its retry was granted and released blocks no other caller", async () => {
    const world = new LockWorld();
    const ada = world.process();
    const bob = world.process();
    let arrive!: () => void;
    const late = new Promise<void>((resolve) => (arrive = resolve));
    let joins = 0;
    ada.flaky.fate = (method) => (method === "join" && joins++ === 0 ? late : "answered");
    const held = await world.until(ada.locks.mutex("m").acquire());
    await held.release();
    arrive();
    await world.clock.advance(10);
    expect(await bob.locks.mutex("m").list()).toEqual([]);
  });

  it("a session reports jeopardy before its locks are lost, and safe after it recovers", async () => {
    const world = new LockWorld();
    const { locks, flaky } = world.process();
    const session = await locks.openSession();
    const held = await locks.mutex("m").acquire({ session });
    const events: string[] = [];
    session.onEvent(({ kind }) => events.push(`${kind} ${held.isValid}`));
    flaky.fate = () => "lost";
    await world.clock.advance(2_200);
    flaky.fate = () => "answered";
    await world.clock.advance(700);
    expect(events).toEqual(["jeopardy true", "safe true"]);
    flaky.fate = () => "refused";
    await world.clock.advance(TTL_MS);
    expect(events).toEqual(["jeopardy true", "safe true", "jeopardy true", "expired false"]);
    expect(held.signal.aborted).toBe(true);
    const refused = locks.mutex("m").acquire({ session });
    await expect(refused).rejects.toMatchObject({ code: "session-expired" });
  });

  it("an idle shared session is closed, so it does not keep the process alive", async () => {
    const world = new LockWorld();
    const { locks, flaky } = world.process();
    await locks.mutex("m").run(() => {});
    await world.clock.advance(3 * TTL_MS);
    expect(flaky.calls.filter((call) => call === "closeSession")).toHaveLength(1);
    flaky.calls.length = 0;
    await world.clock.advance(10 * TTL_MS);
    expect(flaky.calls).toEqual([]);
    await expect(locks.mutex("m").run(({ token }) => token)).resolves.toBe(2n);
  });
});
