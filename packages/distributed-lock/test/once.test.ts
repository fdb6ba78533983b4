import { seededRandom } from "@quorate/runtime";
import * as fc from "fast-check";
import { describe, expect, it, vi } from "vitest";
import { CompletedTicks, REMEMBERED_TICKS } from "../src/core/completed-ticks.ts";
import { createLocks } from "../src/index.ts";
import { createMemoryStore } from "../src/memory/index.ts";
import { resolveTick } from "../src/once/tick.ts";
import { LockWorld, TTL_MS } from "./lock-world.ts";
import { PausedClock } from "./paused-clock.ts";

const QUIET = { onRetry: () => {} };
const AT_MOST_ONCE = { atMostOnce: true };
const UNFINISHED = { kind: "skipped", unfinished: true };

describe("once", () => {
  it("runs each tick on one instance, however late the others call", async () => {
    const world = new LockWorld();
    const fleet = [world.process(), world.process(), world.process()];
    const runs = [];
    for (const tick of [1, 2, 1, 3, "a", "b", "a", new Date(5_000), 5_000]) {
      const calls = fleet.map(({ locks }) => locks.once("job", tick, () => runs.push(tick)));
      await world.until(Promise.all(calls));
      await world.clock.advance(2 * TTL_MS);
    }
    expect(runs).toEqual([1, 2, 3, "a", "b", new Date(5_000)]);
  });

  it("returns the body's value to its caller, and skipped to the others", async () => {
    const world = new LockWorld();
    const calls = [1, 2].map(() => world.process().locks.once("job", 1, ({ token }) => token));
    expect(await world.until(Promise.all(calls))).toEqual([
      { kind: "completed", value: 1n },
      { kind: "skipped" },
    ]);
  });

  it.each([new Error("failed"), "text", undefined])(
    "lets the next instance run a tick whose body threw %s",
    async (thrown) => {
      const world = new LockWorld();
      const failing = world.process().locks.once("job", 1, () => Promise.reject(thrown));
      const next = world.process().locks.once("job", 1, () => "done");
      expect(await world.until(Promise.allSettled([failing, next]))).toEqual([
        { status: "rejected", reason: thrown },
        { status: "fulfilled", value: { kind: "completed", value: "done" } },
      ]);
    },
  );

  it("takes over from an instance that is cut off, with a larger token", async () => {
    const world = new LockWorld();
    const cutOff = world.process(QUIET);
    const tokens = [];
    const first = cutOff.locks.once("job", 1, ({ token, signal }) => {
      tokens.push(token);
      cutOff.flaky.fate = () => "lost";
      return new Promise((resolve) => signal.addEventListener("abort", resolve));
    });
    const second = world.process().locks.once("job", 1, ({ token }) => tokens.push(token));
    expect(await world.until(Promise.allSettled([first, second]))).toMatchObject([
      { reason: { code: "lock-lost", message: expect.not.stringContaining("blocked") } },
      { value: { kind: "completed" } },
    ]);
    expect(tokens).toEqual([1n, 2n]);
  });

  it("names the blocked process and ttlMs if the body blocks past the TTL", async () => {
    const world = new LockWorld();
    const clock = new PausedClock(world.clock);
    const locks = createLocks(world.store, { ttlMs: TTL_MS }, { clock, random: seededRandom(1) });
    const blocking = locks.once("job", 1, () => clock.pause(TTL_MS + 1_000));
    await expect(world.until(blocking)).rejects.toThrow(/process was blocked.*ttlMs/);
  });

  it.each([
    ["returns", "skipped", () => {}],
    ["checks a signal that has not aborted yet", "skipped", (held) => held.signal.aborted],
    [
      "awaits more work, which another lock's signal may end",
      "completed",
      (_, world) => world.sleep(TTL_MS),
    ],
    ["checks isValid", "completed", (held) => held.isValid],
    ["checks validUntil", "completed", (held) => held.validUntil],
    ["sees its signal abort", "completed", (held, world) => held.signal && world.sleep(TTL_MS)],
    ["throws", "completed", () => Promise.reject(new Error("failed"))],
  ])("if a body blocks past the TTL and %s, a later call is %s", async (_, kind, rest) => {
    const world = new LockWorld();
    const clock = new PausedClock(world.clock);
    const locks = createLocks(world.store, { ttlMs: TTL_MS }, { clock, random: seededRandom(1) });
    const blocking = locks.once("job", 1, (held) => {
      clock.pause(TTL_MS + 1_000);
      return rest(held, world);
    });
    const { message } = await world.until(blocking.catch((error) => error));
    expect(message.endsWith("its tick has been recorded")).toBe(kind === "skipped");
    const later = world.process().locks.once("job", 1, () => {});
    expect(await world.until(later)).toMatchObject({ kind });
  });

  it("retains the ticks that others recorded while a body was blocked", async () => {
    const world = new LockWorld();
    const clock = new PausedClock(world.clock);
    const locks = createLocks(world.store, { ttlMs: TTL_MS }, { clock, random: seededRandom(1) });
    const blocking = locks.once("job", 1, () => clock.pause(TTL_MS + 1_000));
    const next = world.process().locks.once("job", 2, () => world.sleep(TTL_MS));
    await world.until(Promise.allSettled([blocking, next]));
    expect(JSON.parse(await world.store.readRecord("job"))).toMatchObject({
      numbers: [1, 2],
      last: 2,
    });
  });

  it("does not record a tick whose body returned because stop() aborted it", async () => {
    const world = new LockWorld();
    const { locks } = world.process({ drainTimeoutMs: 0 });
    const interrupted = locks.once("job", 1, ({ signal }) => {
      const aborted = new Promise((resolve) => signal.addEventListener("abort", resolve));
      void locks.stop();
      return aborted;
    });
    await expect(world.until(interrupted)).rejects.toMatchObject({ code: "lock-lost" });
    const again = world.process().locks.once("job", 1, () => {});
    expect(await world.until(again)).toMatchObject({ kind: "completed" });
  });

  it("records a tick that finishes while stop() drains", async () => {
    const world = new LockWorld();
    const { locks } = world.process();
    const draining = locks.once("job", 1, () => {
      void locks.stop();
      return new Promise((resolve) => world.clock.setTimer(500, resolve));
    });
    expect(await world.until(draining)).toMatchObject({ kind: "completed" });
  });

  it("does not report completion after its lock was revoked", async () => {
    const world = new LockWorld();
    const admin = world.process().locks;
    const revoked = world.process().locks.once("job", 1, () => admin.mutex("job").forceRelease());
    await expect(world.until(revoked)).rejects.toMatchObject({ code: "lock-lost" });
    expect(await world.store.readRecord("job")).toBeUndefined();
  });

  it.each(["lost", "answer-lost"])("retries a write of the record that is %s", async (fate) => {
    const world = new LockWorld();
    const { locks, flaky } = world.process(QUIET);
    const fates = [fate, fate];
    flaky.fate = (method) => (method === "writeRecord" && fates.pop()) || "answered";
    const body = vi.fn<() => void>();
    expect(await world.until(locks.once("job", 1, body))).toMatchObject({ kind: "completed" });
    expect(await world.until(locks.once("job", 1, body))).toEqual({ kind: "skipped" });
    expect(body).toHaveBeenCalledOnce();
  });

  it("rejects with unreachable if the record can never be written", async () => {
    const world = new LockWorld();
    const { locks, flaky } = world.process(QUIET);
    flaky.fate = (method) => (method === "writeRecord" ? "lost" : "answered");
    const call = locks.once("job", 1, () => {});
    await expect(world.until(call, 500)).rejects.toMatchObject({ code: "unreachable" });
  });

  it("rejects a tick that is too old to remember, and is not blocked by a wrong clock", async () => {
    await using locks = createLocks(createMemoryStore());
    await locks.once("job", 1e15, () => {});
    for (let tick = 1; tick <= 2 * REMEMBERED_TICKS; tick++) {
      expect(await locks.once("job", tick, () => {})).toMatchObject({ kind: "completed" });
    }
    await expect(locks.once("job", 1, () => {})).rejects.toThrow("may already have run");
  });

  it.each([
    [new Date(1_001), "not a whole second"],
    [new Date(Number.NaN), "tick must be"],
    [1.5, "tick must be"],
    ["", "tick must be"],
    ["é".repeat(33), "tick must be"],
    [undefined, "tick must be"],
    [() => {}, "tick must be"],
    [{ period: 1_000 }, "unknown option"],
  ])("rejects the tick %s", async (tick, message) => {
    await using locks = createLocks(createMemoryStore());
    await expect(locks.once("job", tick, () => {})).rejects.toThrow(message);
  });

  it("records a tick without listing the contenders", async () => {
    const store = createMemoryStore();
    const contenders = vi.spyOn(store, "contenders");
    await using locks = createLocks(store);
    await locks.once("job", 1, () => {});
    expect(await locks.once("job", 1, () => {})).toEqual({ kind: "skipped" });
    expect(contenders).not.toHaveBeenCalled();
  });

  it("rejects a store without records, or with a corrupt one, before the body runs", async () => {
    const body = vi.fn<() => void>();
    for (const readRecord of [undefined, async () => "null", async () => '{"version":2}']) {
      await using locks = createLocks(Object.assign(createMemoryStore(), { readRecord }));
      await expect(locks.once("job", 1, body)).rejects.toMatchObject({ code: "refused" });
    }
    expect(body).not.toHaveBeenCalled();
  });
});

describe("once with atMostOnce", () => {
  it("lets no instance, in either mode, start a tick whose body threw", async () => {
    const world = new LockWorld();
    const body = vi.fn<() => Promise<void>>().mockRejectedValue("failed");
    const calls = [AT_MOST_ONCE, AT_MOST_ONCE, {}].map((options) =>
      world.process().locks.once("job", 1, body, options),
    );
    expect(await world.until(Promise.allSettled(calls))).toMatchObject([
      { reason: "failed" },
      { value: UNFINISHED },
      { value: UNFINISHED },
    ]);
    expect(body).toHaveBeenCalledOnce();
  });

  it.each(["lost", "answer-lost"])("runs the body once if its first write is %s", async (fate) => {
    const world = new LockWorld();
    const { locks, flaky } = world.process();
    const fates = [fate];
    flaky.fate = (method) => (method === "writeRecord" && fates.pop()) || "answered";
    const body = vi.fn<() => void>();
    const call = () => world.until(locks.once("job", 1, body, AT_MOST_ONCE));
    expect([await call(), await call()]).toEqual([{ kind: "completed" }, { kind: "skipped" }]);
    expect(body).toHaveBeenCalledOnce();
  });

  it.each([
    ["lost", { kind: "completed" }],
    ["answer-lost", UNFINISHED],
  ])("does not start the body while every write is %s", async (fate, next) => {
    const world = new LockWorld();
    const { locks, flaky } = world.process();
    flaky.fate = (method) => (method === "writeRecord" ? fate : "answered");
    const body = vi.fn<() => void>();
    const call = locks.once("job", 1, body, AT_MOST_ONCE);
    await expect(world.until(call, 500)).rejects.toMatchObject({ code: "unreachable" });
    expect(body).not.toHaveBeenCalled();
    expect(await world.until(world.process().locks.once("job", 1, body))).toEqual(next);
  });

  it.each([{ atMostOnce: "yes" }, { atmostonce: true }])("rejects %o", async (options) => {
    await using locks = createLocks(createMemoryStore());
    await expect(locks.once("job", 1, () => {}, options)).rejects.toThrow("atMostOnce");
  });
});

describe("lastCompletedTick", () => {
  it("returns the tick that completed most recently, even after one from a wrong clock", async () => {
    await using locks = createLocks(createMemoryStore());
    expect(await locks.lastCompletedTick("job")).toBeUndefined();
    for (const tick of [1e15, 0, "a", 2]) {
      await locks.once("job", tick, () => {});
      expect(await locks.lastCompletedTick("job")).toBe(tick);
    }
  });

  it.each([true, false])(
    "ignores running and failed ticks (atMostOnce: %s)",
    async (atMostOnce) => {
      await using locks = createLocks(createMemoryStore());
      const last = () => locks.lastCompletedTick("job");
      const fail = (tick) =>
        locks.once("job", tick, () => Promise.reject("failed"), { atMostOnce });
      await expect(fail(1)).rejects.toBe("failed");
      expect(await locks.once("job", 2, last, { atMostOnce })).toEqual({ kind: "completed" });
      await expect(fail(3)).rejects.toBe("failed");
      expect(await last()).toBe(2);
    },
  );
});

describe("ticks", () => {
  it.each([119_950, 120_000, 179_000])("at %i ms, the minute is that of 120,000 ms", (nowMs) => {
    expect(resolveTick({ periodMs: 60_000 }, { wallTime: () => nowMs })).toBe(120_000);
  });

  it("a recorded number retains its state until it is too old, and is never open again", async () => {
    const call = fc.tuple(
      fc.integer({ min: 0, max: 150 }),
      fc.constantFrom("completed", "unfinished"),
    );
    const ticks = fc.array(call, { maxLength: 200, size: "max" });
    await fc.assert(
      fc.property(ticks, (calls) => {
        const ran = new Map();
        let completed = CompletedTicks.NONE;
        for (const [tick, outcome] of calls) {
          const state = completed.stateOf(tick);
          expect([ran.get(tick) ?? "open", "too-old"]).toContain(state);
          if (state !== "open") continue;
          ran.set(tick, outcome);
          completed = CompletedTicks.parse(completed.with(tick, outcome).serialize());
        }
      }),
      { numRuns: 30 },
    );
  });

  it("the largest record fits in a store", () => {
    let completed = CompletedTicks.NONE.with("x".repeat(64), "completed");
    for (let at = 0; at < 2 * REMEMBERED_TICKS; at++) {
      completed = completed
        .with(Number.MIN_SAFE_INTEGER + at, "unfinished")
        .with(String(at).padEnd(64, "x"), "unfinished");
    }
    expect(Buffer.byteLength(completed.serialize())).toBeLessThanOrEqual(4_096);
  });

  it("a record of format version 1 opens", () => {
    const completed = CompletedTicks.parse('{"version":1,"numbers":[7],"strings":["a"]}');
    expect([7, "a", "7"].map((tick) => completed.stateOf(tick))).toEqual([
      "completed",
      "completed",
      "open",
    ]);
    expect(completed.last).toBe(7);
  });

  it("a record of format version 2 opens", () => {
    const record = '{"version":2,"numbers":[7,8],"strings":["a"],"last":7,"unfinished":[1,2]}';
    const ticks = CompletedTicks.parse(record);
    const states = [7, 8, "a", 9].map((tick) => ticks.stateOf(tick));
    expect(states).toEqual(["completed", "unfinished", "unfinished", "open"]);
    expect(ticks.last).toBe(7);
    expect(ticks.serialize()).toBe(record);
    expect(CompletedTicks.parse(record.replace("[1,2]", "[3]"))).toBeUndefined();
  });

  it("a record has format version 1 unless it lists an unfinished tick", () => {
    let ticks = CompletedTicks.NONE.with(0, "unfinished");
    for (let tick = 1; tick <= REMEMBERED_TICKS; tick++) {
      expect(JSON.parse(ticks.serialize()).version).toBe(2);
      ticks = ticks.with(tick, "completed");
    }
    expect(JSON.parse(ticks.serialize()).version).toBe(1);
  });
});
