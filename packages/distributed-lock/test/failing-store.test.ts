import { describe, expect, it, vi } from "vitest";
import { type CoordinationStore, createLocks, type LockError, type Locks } from "../src/index.ts";
import { StoreError } from "../src/store/store-error.ts";
import { LockWorld, TTL_MS } from "./lock-world.ts";

const DENIED = new StoreError("refused", "permission denied for schema locks");
const BROKEN = new StoreError("unreachable", "connection reset");

async function nextLeader(locks: Locks): Promise<unknown> {
  for await (const leader of locks.election("m").observe()) return leader;
  return undefined;
}

describe("a store that fails permanently", () => {
  it.each<[keyof CoordinationStore, string, (locks: Locks) => Promise<unknown>]>([
    ["openSession", "acquire", (locks) => locks.mutex("m").acquire()],
    ["openSession", "acquire with waitMs", (locks) => locks.mutex("m").acquire({ waitMs: 9_000 })],
    ["openSession", "run", (locks) => locks.mutex("m").run(() => {})],
    ["openSession", "tryAcquire", (locks) => locks.mutex("m").tryAcquire()],
    ["openSession", "openSession", (locks) => locks.openSession()],
    ["openSession", "campaign", (locks) => locks.election("m").campaign()],
    ["join", "acquire", (locks) => locks.mutex("m").acquire()],
    ["contenders", "list", (locks) => locks.mutex("m").list()],
    ["contenders", "observe", (locks) => nextLeader(locks)],
    ["contenders", "barrier.wait", (locks) => locks.barrier("m").wait()],
  ])(
    "at %s: %s rejects immediately, with the store's error as `cause`",
    async (refused, _, call) => {
      const world = new LockWorld();
      const { locks, flaky } = world.process();
      flaky.fate = (method) => (method === refused ? DENIED : "answered");
      await expect(call(locks)).rejects.toMatchObject({ code: "refused", cause: DENIED });
      expect(world.clock.now()).toBe(0);
    },
  );

  it("also rejects a caller that is already waiting in the queue", async () => {
    const world = new LockWorld();
    const ada = world.process();
    const bob = world.process();
    const held = await ada.locks.mutex("m").acquire();
    const waiting = expect(bob.locks.mutex("m").acquire()).rejects.toMatchObject({ cause: DENIED });
    await world.clock.advance(10);
    bob.flaky.fate = (method) => (method === "standing" ? DENIED : "answered");
    await held.release();
    await waiting;
    expect(await ada.locks.mutex("m").list()).toEqual([]);
  });
});

describe("a store that fails temporarily", () => {
  it.each<keyof CoordinationStore>(["openSession", "join"])(
    "at %s: is retried until it responds, and `onRetry` reports each failure",
    async (broken) => {
      const reported: [string, LockError][] = [];
      const world = new LockWorld();
      const onRetry = (error: LockError, name: string): void => void reported.push([name, error]);
      const { locks, flaky } = world.process({ onRetry });
      let failures = 3;
      flaky.fate = (method) => (method === broken && failures-- > 0 ? BROKEN : "answered");
      await expect(world.until(locks.mutex("m").acquire())).resolves.toBeDefined();
      const once = ["m", expect.objectContaining({ code: "unreachable", cause: BROKEN })];
      expect(reported).toEqual([once, once, once]);
    },
  );

  it.each<keyof CoordinationStore>(["openSession", "join"])(
    "at %s: AcquireTimeout has the store's error as `cause`",
    async (broken) => {
      const world = new LockWorld();
      const { locks, flaky } = world.process();
      flaky.fate = (method) => (method === broken ? BROKEN : "answered");
      const late = world.until(locks.mutex("m").acquire({ waitMs: 500 }));
      await expect(late).rejects.toMatchObject({ code: "acquire-timeout", cause: BROKEN });
    },
  );

  it("AcquireTimeout has no `cause` if the store recovered and the lock was busy", async () => {
    const world = new LockWorld();
    const ada = world.process();
    const bob = world.process();
    await ada.locks.mutex("m").acquire();
    let failures = 1;
    bob.flaky.fate = (method) => (method === "join" && failures-- > 0 ? BROKEN : "answered");
    const late = world.until(bob.locks.mutex("m").acquire({ waitMs: 500 }));
    const error: unknown = await late.catch((reason: unknown) => reason);
    expect(error).toMatchObject({ code: "acquire-timeout" });
    expect(error).not.toHaveProperty("cause");
  });

  it("causes one process warning a minute if there is no `onRetry`", async () => {
    using warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
    const world = new LockWorld();
    const { locks, flaky } = world.process({ onRetry: undefined });
    flaky.fate = () => BROKEN;
    const late = expect(locks.mutex("m").acquire({ waitMs: 70_000 })).rejects.toThrow("reset");
    await world.clock.advance(70_000);
    await late;
    const warning = expect.stringMatching(/lock "m".*connection reset/);
    expect(warn.mock.calls.map(([message]) => message)).toEqual([warning, warning]);
  });

  it("is retried if it fails with the TypeError that fetch uses for network errors", async () => {
    const world = new LockWorld();
    const { locks, flaky } = world.process();
    let failures = 2;
    const failure = new TypeError("fetch failed", { cause: new Error("ECONNRESET") });
    flaky.fate = () => (failures-- > 0 ? failure : "answered");
    await expect(world.until(locks.mutex("m").acquire())).resolves.toMatchObject({ name: "m" });
  });
});

describe("a programming error in a store", () => {
  const BUG = new TypeError("client.evalSha is not a function");

  it.each<[keyof CoordinationStore, number]>([
    ["openSession", 1],
    ["join", 1],
    ["whenGone", 1],
    ["contenders", 2],
    ["whenGone", 2],
  ])("in %s rejects a waiter for %d permits instead of being retried", async (broken, permits) => {
    const world = new LockWorld();
    await world.process().locks.semaphore("s", permits).acquire({ permits });
    const { locks, flaky } = world.process();
    flaky.fate = (method) => (method === broken ? BUG : "answered");
    const waiting = locks.semaphore("s", permits).acquire();
    await expect(waiting).rejects.toMatchObject({ code: "refused", cause: BUG });
    await expect(waiting).rejects.toThrow("TypeError: client.evalSha is not a function");
  });

  it.each<[string, () => unknown]>([
    [
      "a synchronous throw",
      () => {
        throw new Error("not implemented");
      },
    ],
    ["a result that is not a promise", () => undefined],
    ["a malformed response", async () => undefined],
  ])("is thrown if it is %s", async (_, join) => {
    const { store, clock } = new LockWorld();
    const locks = createLocks(Object.assign(store, { join }), {}, { clock });
    await expect(locks.mutex("m").acquire()).rejects.toMatchObject({ code: "refused" });
  });

  it("in leave rejects the release immediately", async () => {
    const { locks, flaky } = new LockWorld().process();
    const held = await locks.mutex("m").acquire();
    flaky.fate = () => BUG;
    await expect(held.release()).rejects.toMatchObject({ cause: BUG, mayBlockMs: TTL_MS });
  });

  it("in keepAlive causes one process warning", async () => {
    using warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
    const world = new LockWorld();
    const { locks, flaky } = world.process();
    await locks.mutex("m").acquire();
    flaky.fate = () => BUG;
    await world.clock.advance(TTL_MS);
    expect(warn).toHaveBeenCalledExactlyOnceWith(expect.stringContaining("evalSha"), {
      type: "QuorateWarning",
      code: "QUORATE_LOCK_RENEWAL",
    });
  });
});

describe("a store that is slower than ttlMs", () => {
  it("is reported instead of silently opening sessions forever", async () => {
    const world = new LockWorld();
    const { locks, flaky } = world.process({ ttlMs: 50 });
    flaky.fate = () => world.sleep(100);
    await expect(world.until(locks.mutex("m").tryAcquire())).rejects.toThrow("raise ttlMs");
  });
});
