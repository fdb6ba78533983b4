import { VirtualClock } from "@quorate/runtime/testing";
import { afterEach, describe, expect, it } from "vitest";
import { next, started, supervise } from "./supervised-worker.ts";

afterEach(async () => {
  await Promise.all(started.splice(0).map((each) => each.stop()));
});

describe("a supervised process", () => {
  it("whose stop hangs exits although nothing kills it", async () => {
    // This clock never fires the supervisor's own timeout, as if the supervisor had died.
    const worker = supervise(["first", "stuck"], { clock: new VirtualClock() });
    await worker.start();
    const ended = next(worker, "ended");
    await worker.stop();
    expect(await ended).toMatchObject({ reason: "its process ended with exit code 1" });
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
