import { describe, expect, it } from "vitest";
import type { AcquireOptions, Locks } from "../src/index.ts";
import { LockWorld } from "./lock-world.ts";

const CALLS: Record<string, (locks: Locks, options: AcquireOptions) => Promise<unknown>> = {
  run: (locks, options) => locks.mutex("a").run(() => {}, options),
  tryAcquire: (locks, options) => locks.semaphore("a", 2).tryAcquire(options),
  mutexes: (locks, options) => locks.mutexes(["a", "b"]).run(() => {}, options),
  once: (locks, options) => locks.once("a", 1, () => {}, options),
};

describe.each(["ttlMs", "lockDelayMs"])("%s", (name) => {
  it.each(Object.keys(CALLS))(
    "is rejected if %s also gets a session with another value",
    async (call) => {
      const { locks } = new LockWorld().process();
      const options = { session: await locks.openSession(), [name]: 1_000 };
      await expect(CALLS[call]!(locks, options)).rejects.toMatchObject({
        code: "invalid-option",
        message: `${name} differs from the session's; pass it to openSession() instead`,
      });
      expect(await locks.mutex("a").list()).toEqual([]);
    },
  );

  it("is accepted together with a session that has the same value", async () => {
    const { locks } = new LockWorld().process();
    const times = { [name]: 1_000 };
    const session = await locks.openSession(times);
    expect(await locks.mutex("a").run(() => "ran", { session, ...times })).toBe("ran");
  });

  it("is accepted as a default, on a session or without one", async () => {
    const { locks } = new LockWorld().process({ [name]: 1_000 });
    await CALLS.run!(locks, { session: await locks.openSession({ [name]: 2_000 }) });
    await expect(CALLS.run!(locks, { [name]: 2_000 })).resolves.toBeUndefined();
  });
});
