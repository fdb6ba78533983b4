import { describe, expect, it } from "vitest";
import type { Lock } from "../src/index.ts";
import { LockWorld, TTL_MS } from "./lock-world.ts";

const failing: [string, (lock: Lock, world: LockWorld) => Promise<unknown>][] = [
  ["a tryAcquire that found it busy", (lock) => lock.tryAcquire()],
  ["an acquire that timed out", (lock) => lock.acquire({ waitMs: 100 })],
  [
    "an acquire that was aborted",
    (lock, { clock }) => {
      const controller = new AbortController();
      clock.setTimer(100, () => controller.abort());
      return lock.acquire({ signal: controller.signal });
    },
  ],
];

describe("a caller that does not get a lock", () => {
  it.each(failing)("has left the queue when the call returns: %s", async (_, call) => {
    const world = new LockWorld();
    const ada = world.process();
    const bob = world.process();
    await ada.locks.mutex("m").acquire();
    bob.flaky.fate = (method) => (method === "leave" ? world.sleep(50) : "answered");
    await world.until(call(bob.locks.mutex("m"), world)).catch(() => {});
    expect(await ada.locks.mutex("m").list()).toHaveLength(1);
  });

  it.each([
    ["acquire-timeout", { waitMs: 100 }],
    ["aborted", {}],
  ])(
    "gets mayBlockMs from acquire after half a second without confirmation: %s",
    async (code, options) => {
      const world = new LockWorld();
      const ada = world.process();
      const bob = world.process();
      await ada.locks.mutex("m").acquire();
      bob.flaky.fate = (method) => (method === "leave" ? "lost" : "answered");
      const controller = new AbortController();
      const acquiring = bob.locks.mutex("m").acquire({ signal: controller.signal, ...options });
      const outcome = expect(acquiring).rejects.toMatchObject({ code, mayBlockMs: TTL_MS });
      await world.clock.advance(100);
      controller.abort();
      await world.clock.advance(500);
      await outcome;
    },
  );

  it("gets no mayBlockMs if the leave is confirmed", async () => {
    const world = new LockWorld();
    const ada = world.process();
    const bob = world.process();
    await ada.locks.mutex("m").acquire();
    const late = world.until(bob.locks.mutex("m").acquire({ waitMs: 100 }));
    const error: unknown = await late.catch((reason: unknown) => reason);
    expect(error).toMatchObject({ code: "acquire-timeout" });
    expect(error).not.toHaveProperty("mayBlockMs");
  });
});

describe("a caller that releases a lock", () => {
  it("gets mayBlockMs if the store does not confirm the release", async () => {
    const world = new LockWorld();
    const { locks, flaky } = world.process();
    const held = await locks.mutex("m").acquire();
    flaky.fate = (method) => (method === "leave" ? "lost" : "answered");
    const released = expect(held.release()).rejects.toMatchObject({ mayBlockMs: TTL_MS });
    await world.clock.advance(1_000);
    await released;
  });

  it("through `run` gets the body's result, and `onRetry` reports the failure", async () => {
    const world = new LockWorld();
    const reported: string[] = [];
    const { locks, flaky } = world.process({ onRetry: (_, name) => void reported.push(name) });
    let failures = 1;
    flaky.fate = (method) => (method === "leave" && failures-- > 0 ? "refused" : "answered");
    await expect(world.until(locks.mutex("m").run(() => "done"))).resolves.toBe("done");
    expect(reported).toEqual(["m"]);
  });
});
