import { describe, expect, it, vi } from "vitest";
import { LockWorld, TTL_MS } from "./lock-world.ts";

function setUp() {
  const world = new LockWorld();
  const [ada, bob] = [world.process(), world.process()];
  const queued = async (name: string) => (await world.store.contenders(name, 10)).length;
  return { world, ada: ada.locks, flaky: ada.flaky, bob: bob.locks, queued };
}

describe("mutexes", () => {
  it("runs callers that list the names in opposite orders one after the other", async () => {
    const { world, ada, bob } = setUp();
    const events: string[] = [];
    const transfer = async (held) => {
      events.push(`start ${held.tokenOf("a")} ${held.tokenOf("b")}`);
      await world.sleep(50);
      events.push("end");
    };
    const both = [ada.mutexes(["a", "b"]).run(transfer), bob.mutexes(["b", "a"]).run(transfer)];
    await world.until(Promise.all(both));
    expect(events).toEqual(["start 1 3", "end", "start 2 4", "end"]);
  });

  it("locks a repeated name once, and excludes the mutex of each name", async () => {
    const { ada, bob, queued } = setUp();
    const held = await ada.mutexes(["b", "a", "B", "b"]).acquire();
    expect(held.names).toEqual(["B", "a", "b"]);
    expect(await bob.mutex("b").tryAcquire()).toBeNull();
    expect(() => held.tokenOf("c")).toThrow('"c" is not one of the locked names');
    await held.check();
    await held.release();
    expect([held.isValid, held.signal.aborted, await queued("b")]).toEqual([false, true, 0]);
  });

  it.each([[[]], ["a"], [["a", ""]], [Array.from({ length: 1_001 }, (_, at) => `n${at}`)]])(
    "rejects an invalid list of names (%#)",
    (names) => {
      expect(() => setUp().ada.mutexes(names)).toThrow(/name/);
    },
  );

  it("applies waitMs to the whole call, and then releases the earlier names", async () => {
    const { world, ada, bob, queued } = setUp();
    const [first] = await Promise.all([bob.mutex("a").acquire(), bob.mutex("b").acquire()]);
    const waiting = ada.mutexes(["a", "b"]).acquire({ waitMs: 1_000 });
    await world.clock.advance(900);
    await first.release();
    await expect(world.until(waiting)).rejects.toThrow('after 1000 ms waiting for lock "b"');
    expect(world.clock.now()).toBeLessThan(1_100);
    expect([await queued("a"), await queued("b")]).toEqual([0, 1]);
  });

  it("holds no name after a busy lock, an abort, an error in the body or stop()", async () => {
    const { world, ada, bob, queued } = setUp();
    const both = ada.mutexes(["a", "b"]);
    await expect(both.run(() => Promise.reject("failed"))).rejects.toBe("failed");
    await bob.mutex("b").acquire();
    expect(await both.tryAcquire()).toBeNull();
    await expect(both.acquire({ waitMs: 0 })).rejects.toMatchObject({ code: "acquire-timeout" });
    const controller = new AbortController();
    for (const [code, interrupt] of [
      ["aborted", () => controller.abort()],
      ["stopped", () => ada.stop()],
    ] as const) {
      const signal = code === "aborted" ? controller.signal : undefined;
      const waiting = both.run(() => {}, { signal }).catch((error) => error.code);
      await world.clock.advance(10);
      expect(await queued("a")).toBe(1);
      await interrupt();
      expect([await waiting, await queued("a")]).toEqual([code, 0]);
    }
  });

  it("sets mayBlockMs if the release of an earlier name is unconfirmed", async () => {
    const { world, ada, flaky, bob, queued } = setUp();
    await bob.mutex("b").acquire();
    const fates = ["answered", "lost"];
    flaky.fate = (method) => (method === "leave" && fates.shift()) || "answered";
    const waiting = ada.mutexes(["a", "b"]).acquire({ waitMs: 100 });
    await expect(world.until(waiting)).rejects.toMatchObject({ mayBlockMs: TTL_MS });
    await world.clock.advance(TTL_MS);
    expect(await queued("a")).toBe(0);
  });

  it("starts again if it loses a name while it waits for the next", async () => {
    const { world, ada, bob } = setUp();
    const last = await bob.mutex("b").acquire();
    const waiting = ada.mutexes(["a", "b"]).acquire();
    await world.clock.advance(10);
    const [revoked] = await bob.mutex("a").forceRelease();
    await world.clock.advance(TTL_MS);
    await last.release();
    const held = await world.until(waiting);
    expect(held.tokenOf("a")).toBeGreaterThan(revoked.token);
    await held.check();
  });

  it("aborts its signal when one name is lost, and holds the others until the body returns", async () => {
    const { world, ada, bob, queued } = setUp();
    const running = ada.mutexes(["a", "b"]).run(async (held) => {
      await bob.mutex("b").forceRelease();
      await new Promise((resolve) => held.signal.addEventListener("abort", resolve));
      expect([held.isValid, await queued("a")]).toEqual([false, 1]);
    });
    await expect(world.until(running)).rejects.toThrow('lock "b" was lost');
    expect(await queued("a")).toBe(0);
  });

  it("stop() aborts a running body, and releases no name before it returns", async () => {
    const { world, ada, queued } = setUp();
    const running = ada.mutexes(["a", "b"]).run(async ({ signal }) => {
      void ada.stop();
      await new Promise((resolve) => signal.addEventListener("abort", resolve));
      await world.sleep(500);
      expect([await queued("a"), await queued("b")]).toEqual([1, 1]);
    });
    await expect(world.until(running)).rejects.toMatchObject({ cause: "revoked" });
    await world.until(ada.stop());
    expect([await queued("a"), await queued("b")]).toEqual([0, 0]);
  });
});

describe("a long wait", () => {
  it("warns once for each lock of a deadlock, and names the holder", async () => {
    using warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
    const { world, ada, bob } = setUp();
    await ada.mutex("a").acquire({ metadata: "host-1" });
    await bob.mutex("b").acquire();
    for (const name of ["a", "b", "b"]) void ada.mutexes([name]).acquire();
    await world.clock.advance(29_000);
    expect(warn).not.toHaveBeenCalled();
    await world.clock.advance(200_000);
    expect(warn.mock.calls.map(([message]) => message)).toEqual([
      expect.stringMatching(/lock "a".* session \S+ of this process \(token 1, metadata "host-1"/),
      expect.stringMatching(/lock "b".* session \S+ \(token 2\)/),
    ]);
  });

  it.each([
    ["a mutex", 1, (locks) => locks.mutex("a").acquire()],
    ["a reader", 1, (locks) => locks.readWriteLock("a").read.acquire()],
    ["a caller with waitMs", 0, (locks) => locks.mutex("a").acquire({ waitMs: Infinity })],
    ["a candidate", 0, (locks) => locks.election("a").campaign()],
    ["a scheduled job", 0, (locks) => locks.once("a", 1, () => {})],
    ["a semaphore", 0, (locks) => locks.semaphore("a", 1).acquire()],
  ])("of %s emits %i warnings", async (_, warnings, wait) => {
    using warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
    const { world, ada, bob } = setUp();
    await bob.mutex("a").acquire();
    void wait(ada);
    await world.clock.advance(40_000);
    expect(warn).toHaveBeenCalledTimes(warnings);
  });
});

describe("a scheduled job whose body hangs", () => {
  const hang = () => new Promise(() => {});

  it.each([
    ["the holder's instance", "ada"],
    ["another instance", "bob"],
  ])("warns on %s once a minute while later ticks wait", async (_, instance) => {
    using warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
    const fleet = setUp();
    const { world, ada, bob } = fleet;
    for (const locks of [ada, bob]) void locks.once("job", 1, hang, { metadata: "host-1" });
    await world.clock.advance(100_000);
    expect(warn).not.toHaveBeenCalled();
    for (let tick = 2; tick <= 11; tick++) {
      void fleet[instance].once("job", tick, hang);
      await world.clock.advance(10_000);
    }
    const warning = [
      expect.stringMatching(/lock "job".*token 1, metadata "host-1".* Tick \d+ .* behind tick 1\b/),
      expect.objectContaining({ code: "QUORATE_LOCK_LONG_WAIT" }),
    ];
    expect(warn.mock.calls).toEqual([warning, warning]);
  });

  it("does not warn about the same tick, another job, or a caller with waitMs", async () => {
    using warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
    const { world, ada, bob } = setUp();
    void bob.once("another job", 1, hang);
    void bob.once("job", 1, () => world.sleep(10_000));
    await world.clock.advance(1_000);
    for (const locks of [ada, bob, bob]) void locks.once("job", 2, hang);
    void bob.once("job", 3, hang, { waitMs: Infinity });
    await world.clock.advance(100_000);
    expect(warn).not.toHaveBeenCalled();
  });

  it("queues no more than maxWaiting ticks", async () => {
    const world = new LockWorld();
    const { locks } = world.process({ maxWaiting: 2 });
    for (const tick of [1, 2, 3]) {
      void locks.once("job", tick, hang);
      await world.clock.advance(10);
    }
    await expect(locks.once("job", 4, hang)).rejects.toMatchObject({ code: "overloaded" });
  });
});
