import { setTimeout as sleep } from "node:timers/promises";
import { describe, expect, it, vi } from "vitest";
import { createLocks, type HeldLock, type Locks, whileLeading } from "../src/index.ts";
import { LockWorld, TTL_MS } from "./lock-world.ts";

const DRAIN_MS = 3 * TTL_MS;
const GRACE_MS = 1_000;

/** Ada is the process that stops, and Bob wants her lock. */
function setUp() {
  const world = new LockWorld();
  const ada = world.process({ drainTimeoutMs: DRAIN_MS });
  const bob = world.process().locks.mutex("m");
  return { world, ada: ada.locks, calls: ada.flaky.calls, bob };
}

function whenAborted({ signal }: HeldLock): Promise<void> {
  return new Promise((resolve) => signal.addEventListener("abort", () => resolve()));
}

describe("stop", () => {
  it("rejects waiters, but renews the lock of a running body until it finishes", async () => {
    const { world, ada, bob } = setUp();
    const running = ada.mutex("m").run(async (held) => {
      await world.sleep(2 * TTL_MS);
      return held.isValid;
    });
    const waiting = ada.mutex("m").run(() => {});
    await world.clock.advance(0);
    const stopping = ada.stop();
    await expect(waiting).rejects.toMatchObject({ code: "stopped" });
    await expect(ada.openSession()).rejects.toMatchObject({ code: "stopped" });
    await world.clock.advance(2 * TTL_MS - 1);
    expect(await bob.tryAcquire()).toBeNull();
    await world.clock.advance(1);
    await stopping;
    expect(await running).toBe(true);
    expect(await bob.tryAcquire()).not.toBeNull();
  });

  it("lets a leader finish its work before the next one starts", async () => {
    const { world, ada } = setUp();
    const events = [];
    const lead = async (name) => {
      events.push(`${name} starts`);
      await world.sleep(TTL_MS);
      events.push(`${name} ends`);
    };
    const first = ada.election("e").run(() => lead("ada"), { metadata: "ada:80" });
    await world.clock.advance(0);
    const election = world.process().locks.election("e");
    expect(await election.leader()).toMatchObject({ metadata: "ada:80" });
    const second = election.run(() => lead("bob"));
    await world.until(Promise.all([ada.stop(), first, second]));
    expect(events).toEqual(["ada starts", "ada ends", "bob starts", "bob ends"]);
  });

  it("aborts a body at the deadline, and releases its lock only after it returns", async () => {
    const { world, ada, bob } = setUp();
    const running = ada.mutex("m").run(async (held) => {
      await whenAborted(held);
      await world.sleep(100);
    });
    const lost = expect(running).rejects.toMatchObject({ code: "lock-lost", cause: "revoked" });
    await world.clock.advance(0);
    const stopping = ada.stop();
    await world.clock.advance(DRAIN_MS + 99);
    expect(await bob.tryAcquire()).toBeNull();
    await world.clock.advance(1);
    await stopping;
    await lost;
    expect(await bob.tryAcquire()).not.toBeNull();
  });

  it("lets the lock of a body that never returns expire, and releases other sessions", async () => {
    using warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
    const { world, ada, calls, bob } = setUp();
    void ada.mutex("m").run(() => new Promise(() => {}));
    await ada.mutex("other").acquire({ ttlMs: 2 * TTL_MS });
    await world.clock.advance(0);
    const stopping = ada.stop();
    await world.clock.advance(DRAIN_MS + GRACE_MS);
    await stopping;
    expect(warn.mock.calls[0]?.[0]).toContain('lock "m" is still running');
    expect(await bob.tryAcquire()).toBeNull();
    expect(await world.store.contenders("other", 1)).toEqual([]);
    calls.length = 0;
    await world.clock.advance(TTL_MS);
    expect(calls).toEqual([]);
    expect(await bob.tryAcquire()).not.toBeNull();
  });

  it("does not deadlock when a body awaits it, and releases when that body returns", async () => {
    using _ = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
    const { world, ada, bob } = setUp();
    const running = ada.mutex("m").run(() => ada.stop());
    const lost = expect(running).rejects.toMatchObject({ cause: "revoked" });
    await world.clock.advance(0);
    await world.clock.advance(DRAIN_MS + GRACE_MS);
    await lost;
    expect(await bob.tryAcquire()).not.toBeNull();
  });

  it("aborts bodies immediately with a drainTimeoutMs of 0", async () => {
    const world = new LockWorld();
    const { locks } = world.process({ drainTimeoutMs: 0 });
    const lost = expect(locks.mutex("m").run(whenAborted)).rejects.toThrow(
      "revoked by stop() after drainTimeoutMs (0 ms)",
    );
    await world.clock.advance(0);
    const stopping = locks.stop();
    await world.clock.advance(0);
    await stopping;
    await lost;
    expect(await world.store.contenders("m", 1)).toEqual([]);
  });
});

describe("calls on stopped locks", () => {
  /** Returns, for each timer that the calls have waited for, whether it keeps the process alive. */
  async function timersOf(call: (locks: Locks, number: number) => Promise<unknown>) {
    const timers = [];
    const setTimer = (_ms, fire) => {
      const at = timers.push(true) - 1;
      queueMicrotask(fire);
      return { cancel() {}, setKeepsAlive: (keepsAlive) => void (timers[at] = keepsAlive) };
    };
    const clock = { now: () => 0, wallTime: () => 0, setTimer };
    const locks = createLocks(new LockWorld().store, {}, { clock });
    await locks.stop();
    for (let number = 0; number < 102; number++) {
      await expect(call(locks, number)).rejects.toMatchObject({ code: "stopped" });
    }
    return timers;
  }

  it("yield in a loop, and keep the process alive until they reject", async () => {
    expect(await timersOf((locks, at) => locks.mutex(`m${at}`).tryAcquire())).toEqual([true, true]);
  });

  it("let the process exit if a candidate never leaves its loop", async () => {
    expect(await timersOf((locks) => locks.election("e").run(() => {}))).toEqual([false, false]);
  });

  it("reject immediately in any number of elections", async () => {
    expect(await timersOf((locks, at) => locks.election(`e${at}`).campaign())).toEqual([]);
  });
});

describe("whileLeading", () => {
  it("aborts the leader's signal at stop(), and resigns only after its body", async () => {
    const { world, ada } = setUp();
    const events = [];
    const body = (name) => async (held) => {
      events.push(`${name} starts`);
      await whenAborted(held);
      await world.sleep(2 * TTL_MS);
      events.push(`${name} ends as leader: ${held.isValid}`);
    };
    const first = whileLeading(ada.election("e"), body("ada"), { metadata: "ada:80" });
    await world.clock.advance(10);
    const election = world.process().locks.election("e");
    void whileLeading(election, body("bob"));
    expect(await election.leader()).toMatchObject({ metadata: "ada:80" });
    await world.until(Promise.all([ada.stop(), first]));
    await world.clock.advance(10);
    expect(events).toEqual(["ada starts", "ada ends as leader: true", "bob starts"]);
  });

  it("resolves without leading if the locks have already stopped", async () => {
    const { ada } = setUp();
    await ada.stop();
    await expect(whileLeading(ada.election("e"), () => expect.fail())).resolves.toBeUndefined();
  });

  it("resigns and rejects if the leader throws, even the loss of another lock", async () => {
    const { world, ada } = setUp();
    const election = ada.election("e");
    const body = () =>
      ada.mutex("m").run(async (held) => {
        await ada.mutex("m").forceRelease();
        await held.check();
      });
    await expect(world.until(whileLeading(election, body))).rejects.toThrow('lock "m" was lost');
    expect(await election.leader()).toBeUndefined();
  });

  it("ends the body of a leader that steps down before its successor starts", async () => {
    const { world, ada } = setUp();
    const events: string[] = [];
    const terms: HeldLock[] = [];
    const body = (name: string) => async (held: HeldLock) => {
      terms.push(held);
      events.push(`${name} starts`);
      await whenAborted(held);
      events.push(`${name} ends`);
    };
    void whileLeading(ada.election("e"), body("ada"));
    await world.clock.advance(10);
    void whileLeading(world.process().locks.election("e"), body("bob"));
    for (const term of [0, 1]) {
      await world.clock.advance(1_000);
      await terms[term]!.release();
    }
    await world.clock.advance(10);
    expect(events).toEqual(["ada starts", "ada ends", "bob starts", "bob ends", "ada starts"]);
  });

  it("campaigns again after the leader has stepped down", async () => {
    const { world, ada } = setUp();
    const tokens = new Set();
    const body = (held) => (tokens.add(held.token).size < 3 ? held.release() : void ada.stop());
    await world.until(whileLeading(ada.election("e"), body));
    expect(tokens.size).toBe(3);
  });

  it("warns of an error after the term, unless it only reports the abort", async () => {
    using warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
    for (const fail of [
      ({ signal }) => signal.throwIfAborted(),
      ({ signal }) => sleep(1, undefined, { signal }),
      () => Promise.reject(new Error("the flush failed")),
    ]) {
      const { world, ada } = setUp();
      const body = (held) => whenAborted(held).then(() => fail(held));
      const leading = whileLeading(ada.election("e"), body);
      await world.clock.advance(10);
      await world.until(Promise.all([ada.stop(), leading]));
    }
    expect(warn.mock.calls.map(([text]) => text)).toEqual([
      'the leader of "e" failed after its term had ended: the flush failed',
    ]);
  });

  it("rejects what is not an election", async () => {
    const leading = whileLeading(setUp().ada.mutex("m") as never, () => {});
    await expect(leading).rejects.toThrow("the result of locks.election()");
  });
});
