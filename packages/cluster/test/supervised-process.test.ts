import { ChildProcess } from "node:child_process";
import { VirtualClock } from "@quorate/runtime/testing";
import { afterEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { StartLimiter } from "../src/supervisor/restarts.ts";
import { canPause } from "../src/supervisor/supervised-process.ts";
import { DAMAGE } from "./damage.js";
import { next, started, supervise } from "./supervised-worker.ts";

afterEach(async () => {
  await Promise.all(started.splice(0).map((each) => each.stop()));
});

describe("a supervised process", () => {
  it("is up once it reports so, restarts after SIGKILL, and does not restart after stop()", async () => {
    const worker = supervise(["first"]);
    await worker.start();
    const { pid } = worker;
    const ended = next(worker, "ended");
    const up = next(worker, "up");
    worker.kill();
    expect(await ended).toMatchObject({ reason: "its process ended by SIGKILL" });
    expect(worker.downReason).toBe("its process ended by SIGKILL");
    expect(await up).toEqual({ kind: "up", pid: worker.pid });
    expect([worker.restarts, worker.isUp, worker.pid === pid]).toEqual([1, true, false]);
    await worker.stop();
    expect([worker.restarts, worker.isUp, worker.pid]).toEqual([1, false, undefined]);
  });

  it("receives messages and responds to requests", async () => {
    const worker = supervise(["first"]);
    await worker.start();
    worker.send({ nodes: 3 });
    worker.send("more");
    const [one, two] = await Promise.all([worker.request("one"), worker.request("two")]);
    expect(one).toEqual({ request: "one", messages: [{ nodes: 3 }, "more"] });
    expect(two).toMatchObject({ request: "two" });
    await expect(worker.request("refuse")).rejects.toMatchObject({
      code: "node-failed",
      message: "w1 failed to handle the request: not today",
    });
  });

  it("that is paused lets a request time out", async ({ skip }) => {
    skip(!canPause(), "not applicable: Windows cannot pause a process");
    const clock = new VirtualClock();
    const worker = supervise([], { clock });
    await worker.start();
    worker.pause();
    const response = worker.request("one", { timeoutMs: 50 }).catch(({ message }) => message);
    await clock.advance(50);
    expect(await response).toBe("w1 did not respond within 50 ms");
  });

  it("delivers all its output before a crash", async () => {
    let lines = 0;
    const onOutput = (_, stream) => void (stream === "stdout" && lines++);
    const worker = supervise([], { onOutput });
    await worker.start();
    await expect(worker.request("flood")).rejects.toThrow("exited");
    expect(lines).toBe(5_000);
  });

  it("rejects pending requests when it exits", async () => {
    const worker = supervise([]);
    await expect(worker.request("early")).rejects.toThrow("w1 is down");
    await worker.start();
    const ended = next(worker, "ended");
    await expect(worker.request("fail")).rejects.toThrow("w1 exited before it responded");
    expect(await ended).toMatchObject({ reason: "told to fail" });
  });

  it("that cannot start reports the error with its cause, and is not restarted", async () => {
    const worker = supervise(["first", "broken"]);
    await expect(worker.start()).rejects.toMatchObject({
      code: "node-failed",
      message: "w1 could not start: no soup: the disk is full",
    });
    expect([worker.restarts, worker.pid]).toEqual([0, undefined]);
  });

  it("that halts stays down until startAgain(), and then gets wasHalted", async () => {
    const worker = supervise(({ wasHalted }) => ["first", wasHalted ? "repaired" : "damaged"]);
    const halted = next(worker, "halted");
    await worker.start();
    expect(await halted).toEqual({ kind: "halted", reason: "a file is damaged" });
    expect([worker.halted, worker.isUp, worker.pid]).toEqual([[DAMAGE], false, undefined]);
    await worker.startAgain();
    expect([worker.halted, worker.isUp, worker.restarts]).toEqual([undefined, true, 1]);
  });

  it("that is taken down stays down until startAgain(), which uses the current environment", async () => {
    const env = { MOOD: "calm" };
    const worker = supervise(({ wasHalted }) => ["first", wasHalted ? "damaged" : "sound"], {
      env,
    });
    await worker.start();
    expect(await worker.request("mood")).toBe("calm");
    await worker.takeDown();
    expect([worker.pid, worker.restarts, worker.halted]).toEqual([undefined, 0, undefined]);
    env.MOOD = "wild";
    await worker.startAgain();
    expect([worker.restarts, await worker.request("mood")]).toEqual([1, "wild"]);
    const up = next(worker, "up");
    worker.kill();
    expect(await up).toEqual({ kind: "up", pid: worker.pid });
  });

  it("that failed is not restarted after takeDown()", async () => {
    const clock = new VirtualClock();
    const worker = supervise(["first"], { clock });
    await worker.start();
    const ended = next(worker, "ended");
    worker.kill();
    await ended;
    await worker.takeDown();
    await clock.advance(60_000);
    expect([worker.pid, worker.restarts]).toEqual([undefined, 0]);
  });

  it.for([
    { calls: "takeDown()", forks: 0 },
    { calls: "takeDown() and startAgain()", forks: 1 },
  ])("whose restart waits for its turn starts $forks times after $calls", async ({ forks }) => {
    const clock = new VirtualClock();
    const turns = new StartLimiter(1, clock);
    const args = vi.fn<() => string[]>(() => ["first"]);
    const worker = supervise(args, { clock, turns });
    await worker.start();
    void turns.run(() => new Promise(() => {})); // It holds the only slot for 5 s.
    const ended = next(worker, "ended");
    worker.kill();
    await ended;
    await clock.advance(2_000);
    expect({ restarts: worker.restarts, pid: worker.pid }).toEqual({ restarts: 1, pid: undefined });
    args.mockClear();
    await worker.takeDown();
    const startedAgain = forks > 0 && worker.startAgain();
    await clock.advance(60_000);
    await startedAgain;
    expect(args).toHaveBeenCalledTimes(forks);
  });

  it("that is taken down while start() waits for its turn can be started again", async () => {
    const clock = new VirtualClock();
    const turns = new StartLimiter(1, clock);
    const worker = supervise(["first"], { clock, turns });
    void turns.run(() => new Promise(() => {}));
    const failure = worker.start().catch((error) => error.message);
    await worker.takeDown();
    await clock.advance(5_000);
    expect(await failure).toBe("w1 could not start: takeDown() was called first");
    await worker.startAgain();
    expect(worker.isUp).toBe(true);
  });

  it("forks once for several starts that wait for their turn", async () => {
    const clock = new VirtualClock();
    const turns = new StartLimiter(1, clock);
    const args = vi.fn<() => string[]>(() => ["first"]);
    const worker = supervise(args, { clock, turns });
    void turns.run(() => new Promise(() => {}));
    const starts = [worker.start(), worker.takeDown(), worker.startAgain()];
    await clock.advance(5_000);
    await Promise.all(starts);
    expect({ isUp: worker.isUp, forks: args.mock.calls.length }).toEqual({ isUp: true, forks: 1 });
  });

  it("on Windows, explains that it cannot pause, and stops gracefully without a signal", async () => {
    const worker = supervise(["first"]);
    await worker.start();
    const ended = next(worker, "ended");
    const kill = vi.spyOn(ChildProcess.prototype, "kill");
    const platform = vi.spyOn(process, "platform", "get").mockReturnValue("win32");
    onTestFinished(() => [kill, platform].forEach((spy) => spy.mockRestore()));
    expect(() => worker.pause()).toThrow("w1 cannot be paused, because Windows has no SIGSTOP");
    worker.resume();
    await worker.stop();
    expect(await ended).toMatchObject({ reason: "its process ended with exit code 0" });
    expect(kill).not.toHaveBeenCalled();
  });

  it("stops immediately even when it is paused", async ({ skip }) => {
    skip(!canPause(), "not applicable: Windows cannot pause a process");
    const worker = supervise(["first"]);
    await worker.start();
    const ended = next(worker, "ended");
    worker.pause();
    await worker.stop();
    expect(await ended).toMatchObject({ reason: "its process ended with exit code 0" });
  });
});
