import { describe, expect, it, vi } from "vitest";
import type { AcquireOptions, Locks } from "../src/index.ts";
import { LockWorld } from "./lock-world.ts";

const CALLS: Record<string, (locks: Locks, options: AcquireOptions) => Promise<unknown>> = {
  run: (locks, options) => locks.mutex("a").run(() => {}, options),
  tryAcquire: (locks, options) => locks.semaphore("a", 2).tryAcquire(options),
  mutexes: (locks, options) => locks.mutexes(["a", "b"]).run(() => {}, options),
  once: (locks, options) => locks.once("a", 1, () => {}, options),
};

describe.each(["ttlMs", "lockDelayMs"])("%s", (name) => {
  it.each(Object.keys(CALLS))("warns once if %s also gets a session", async (call) => {
    using warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
    const { locks } = new LockWorld().process();
    const options = { session: await locks.openSession(), [name]: 1_000 };
    await CALLS[call]!(locks, options);
    await CALLS[call]!(locks, options);
    expect(warn).toHaveBeenCalledOnce();
    expect(JSON.stringify(warn.mock.calls[0])).toContain("QUORATE_IGNORED_OPTION");
    expect(warn.mock.calls[0]![0]).toContain(
      `${name} has no effect with session; pass it to openSession() instead`,
    );
  });

  it("does not warn as a default, on a session or without one", async () => {
    using warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
    const { locks } = new LockWorld().process({ [name]: 1_000 });
    await CALLS.run!(locks, { session: await locks.openSession({ [name]: 2_000 }) });
    await CALLS.run!(locks, { [name]: 2_000 });
    expect(warn).not.toHaveBeenCalled();
  });
});
