import * as fc from "fast-check";
import { afterEach, describe, expect, it, vi } from "vitest";
import { systemClock } from "../src/index.ts";
import { VirtualClock } from "../src/testing/index.ts";

describe.each([
  ["systemClock", systemClock],
  ["VirtualClock", new VirtualClock()],
])("%s.setTimer", (_, clock) => {
  it.each([NaN, undefined, "3000"])("rejects the delay %o", (delayMs) => {
    expect(() => clock.setTimer(delayMs, () => {})).toThrow("delayMs must be a number");
  });

  it("rejects a callback that is not a function", () => {
    expect(() => clock.setTimer(1, "fire")).toThrow("fire must be a function");
  });
});

describe("systemClock", () => {
  afterEach(() => vi.useRealTimers());

  it("now() never decreases", () => {
    let before = systemClock.now();
    for (let reading = 0; reading < 1_000; reading++) {
      const now = systemClock.now();
      expect(now).toBeGreaterThanOrEqual(before);
      before = now;
    }
  });

  it("wallTime() returns the system time", () => {
    const before = Date.now();
    const wallTime = systemClock.wallTime();
    expect(wallTime).toBeGreaterThanOrEqual(before);
    expect(wallTime).toBeLessThanOrEqual(Date.now());
  });

  it("never fires a timer synchronously", async () => {
    let inCall = true;
    const firedInCall = await new Promise((resolve) => {
      systemClock.setTimer(-1, () => resolve(inCall));
      inCall = false;
    });
    expect(firedInCall).toBe(false);
  });

  it.each([1.5, 2 ** 31 - 1, 2 ** 31, 2 ** 33 + 5])("fires once after a delay of %d ms", (ms) => {
    vi.useFakeTimers();
    const fire = vi.fn<() => void>();
    systemClock.setTimer(ms, fire);
    vi.advanceTimersByTime(Math.ceil(ms) - 1);
    expect(fire).not.toHaveBeenCalled();
    vi.advanceTimersByTime(1);
    expect(fire).toHaveBeenCalledOnce();
    expect(vi.getTimerCount()).toBe(0);
  });

  it.each([2 ** 32, Infinity])("cancels a timer of %d ms after its first part", (ms) => {
    vi.useFakeTimers();
    const fire = vi.fn<() => void>();
    const timer = systemClock.setTimer(ms, fire);
    vi.advanceTimersByTime(2 ** 31);
    timer.cancel();
    timer.cancel();
    expect(vi.getTimerCount()).toBe(0);
    expect(fire).not.toHaveBeenCalled();
  });
});

describe("VirtualClock", () => {
  it("moves only when advanced, and moves both times together", async () => {
    const clock = new VirtualClock();
    expect([clock.now(), clock.wallTime()]).toEqual([0, 0]);
    await clock.advance(1_500);
    expect([clock.now(), clock.wallTime()]).toEqual([1_500, 1_500]);
  });

  it("fires timers by time, and equal times in the order they were set", async () => {
    const clock = new VirtualClock();
    const fired: string[] = [];
    clock.setTimer(20, () => fired.push(`second at ${clock.now()}`));
    clock.setTimer(10, () => fired.push(`first at ${clock.now()}`));
    clock.setTimer(20, () => fired.push(`third at ${clock.now()}`));
    await clock.advance(19);
    expect(fired).toEqual(["first at 10"]);
    await clock.advance(1);
    expect(fired).toEqual(["first at 10", "second at 20", "third at 20"]);
  });

  it("fires timers that are set and become due during an advance", async () => {
    const clock = new VirtualClock();
    const fired: number[] = [];
    const repeat = (): void => {
      fired.push(clock.now());
      clock.setTimer(10, repeat);
    };
    clock.setTimer(10, repeat);
    await clock.advance(35);
    expect(fired).toEqual([10, 20, 30]);
  });

  it("fires any set of timers in stable sorted order, without the cancelled ones", async () => {
    const timers = fc.array(fc.record({ ms: fc.nat(9), isCancelled: fc.boolean() }), {
      size: "medium",
    });
    const firesInOrder = async (all) => {
      const clock = new VirtualClock();
      const fired = [];
      for (const [id, { ms, isCancelled }] of all.entries()) {
        const timer = clock.setTimer(ms, () => fired.push(id));
        if (isCancelled) timer.cancel();
      }
      await clock.advance(9);
      const active = [...all.keys()].filter((id) => !all[id].isCancelled);
      expect(fired).toEqual(active.toSorted((a, b) => all[a].ms - all[b].ms));
    };
    await fc.assert(fc.property(timers, firesInOrder));
  });

  it("never goes back, even with concurrent or invalid advances", async () => {
    const clock = new VirtualClock();
    await Promise.all([clock.advance(100), clock.advance(10)]);
    for (const ms of [-1, NaN, "5", undefined]) {
      await expect(clock.advance(ms)).rejects.toMatchObject({ code: "invalid-option" });
    }
    expect(clock.now()).toBe(100);
  });

  it("runs promise callbacks between two timers", async () => {
    const clock = new VirtualClock();
    const order: string[] = [];
    clock.setTimer(1, () => void Promise.resolve().then(() => order.push("callback of the first")));
    clock.setTimer(2, () => order.push("second"));
    await clock.advance(2);
    expect(order).toEqual(["callback of the first", "second"]);
  });

  it("does not fire a timer that was cancelled", async () => {
    const clock = new VirtualClock();
    let fired = 0;
    clock.setTimer(10, () => fired++).cancel();
    const other = clock.setTimer(10, () => fired++);
    await clock.advance(10);
    other.cancel(); // fired: no effect
    expect(fired).toBe(1);
  });

  it("advances until a promise settles, and no further", async () => {
    const clock = new VirtualClock();
    const after = (ms: number) => new Promise<void>((resolve) => clock.setTimer(ms, resolve));
    await clock.until(after(3).then(() => after(4)));
    expect(clock.now()).toBe(7);
    await expect(clock.until(Promise.reject(new Error("no")))).rejects.toThrow("no");
    await expect(clock.until(after(11), 10)).rejects.toThrow("not settled at 7 ms");
  });
});

describe("VirtualClock.until with no timer due", () => {
  it("waits for a long chain of promise callbacks, and for a timer set at its end", async () => {
    const clock = new VirtualClock();
    const work = async () => {
      for (let step = 0; step < 5_000; step++) await Promise.resolve();
      await new Promise<void>((resolve) => clock.setTimer(10, resolve));
    };
    await clock.until(work());
    expect(clock.now()).toBe(10);
  });
});
