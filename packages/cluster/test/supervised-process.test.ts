import { join } from "node:path";
import { ChildProcess } from "node:child_process";
import { type Clock, systemClock } from "@quorate/runtime";
import { VirtualClock } from "@quorate/runtime/testing";
import { afterEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { StartLimiter } from "../src/supervisor/restarts.ts";
import {
  canPause,
  type ProcessEvent,
  type ProcessOptions,
  SupervisedProcess,
} from "../src/supervisor/supervised-process.ts";
import { DAMAGE } from "./damage.js";

const WORKER = join(import.meta.dirname, "worker.js");
const started: SupervisedProcess[] = [];

afterEach(async () => {
  await Promise.all(started.splice(0).map((each) => each.stop()));
});

function supervise(
  args: ProcessOptions["args"],
  { clock = systemClock, ...options }: Partial<ProcessOptions> & { readonly clock?: Clock } = {},
): SupervisedProcess {
  const own = { id: "w1", program: WORKER, args, nodeFlags: [], ...options };
  const worker = new SupervisedProcess(own, { clock });
  started.push(worker);
  return worker;
}

function next(worker: SupervisedProcess, kind: ProcessEvent["kind"]): Promise<ProcessEvent> {
  return new Promise((resolve) => {
    const end = worker.onEvent((event) => {
      if (event.kind !== kind) return;
      end();
      resolve(event);
    });
  });
}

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

  it("whose stop hangs exits although nothing kills it", async () => {
    // This clock never fires the supervisor's own timeout, as if the supervisor had died.
    const worker = supervise(["first", "stuck"], { clock: new VirtualClock() });
    await worker.start();
    const ended = next(worker, "ended");
    await worker.stop();
    expect(await ended).toMatchObject({ reason: "its process ended with exit code 1" });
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
    const args = vi.fn(() => ["first"]);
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
    const args = vi.fn(() => ["first"]);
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

describe("a requested restart", () => {
  async function restartInto(...moods: string[]) {
    const clock = new VirtualClock();
    const worker = supervise(() => ["w", moods.shift() ?? "well"], { clock, onOutput: () => {} });
    await worker.start();
    const restart = async (): Promise<void> => {
      const ended = next(worker, "ended");
      await worker.request("restart");
      await ended;
      await clock.advance(100);
    };
    return { clock, worker, restart };
  }

  it("is counted separately, and has no growing delay", async () => {
    const { worker, restart } = await restartInto();
    for (const count of [1, 2, 3]) {
      const up = next(worker, "up");
      await restart();
      expect(worker).toMatchObject({ restarts: count, requestedRestarts: count });
      expect(worker.isRestarting).toBe(true);
      await up;
      expect(worker.isRestarting).toBe(false);
    }
  });

  it.each(["stop-throws", "stop-is-cut"])("counts as a crash after %s", async (mood) => {
    const { clock, worker, restart } = await restartInto(mood);
    await restart();
    expect(worker).toMatchObject({ restarts: 0, isRestarting: false });
    await clock.advance(1_000);
    await next(worker, "up");
    expect(worker).toMatchObject({ restarts: 1, requestedRestarts: 0 });
  });

  it("has failed once the next process exits", async () => {
    const { clock, worker, restart } = await restartInto("well", "broken");
    await restart();
    await next(worker, "ended");
    expect(worker.isRestarting).toBe(false);
    await clock.advance(1_000);
    expect(worker).toMatchObject({ restarts: 2, requestedRestarts: 1 });
    await next(worker, "up");
  });

  it("has failed once the next process has been starting for 60 s", async () => {
    const { clock, worker, restart } = await restartInto("well", "hangs");
    await restart();
    await clock.advance(59_000);
    expect(worker.isRestarting).toBe(true);
    await clock.advance(1_000);
    expect(worker.isRestarting).toBe(false);
  });

  it("has failed once the stop exceeds its limit, and then counts as a crash", async () => {
    const { clock, worker } = await restartInto("stuck");
    await worker.request("restart");
    expect(worker.isRestarting).toBe(true);
    await clock.advance(15_000);
    expect(worker.isRestarting).toBe(false);
    worker.kill();
    await next(worker, "ended");
    await clock.advance(100);
    expect(worker).toMatchObject({ restarts: 1, requestedRestarts: 0, isRestarting: false });
    await next(worker, "up");
  });
});
