import type { Clock } from "@quorate/runtime";
import { VirtualClock } from "@quorate/runtime/testing";
import { expect, it } from "vitest";
import { startTicking } from "../src/driver/start-ticking.ts";

it("reports the elapsed time until it is cancelled, even from inside a tick", async () => {
  const clock = new VirtualClock();
  const ticks: number[] = [];
  const ticker = startTicking(clock, 10, (elapsedMs) => {
    if (ticks.push(elapsedMs) === 3) ticker.cancel();
  });
  await clock.advance(1_000);
  expect(ticks).toEqual([10, 10, 10]);
});

it("reports at most two steps after the process was paused", async () => {
  const clock = new VirtualClock();
  let pausedMs = 0;
  const late: Clock = {
    now: () => clock.now() + pausedMs,
    wallTime: () => clock.wallTime(),
    setTimer: (delayMs, fire) => clock.setTimer(delayMs, fire),
  };
  const ticks: number[] = [];
  const ticker = startTicking(late, 10, (elapsedMs) => ticks.push(elapsedMs));
  pausedMs = 5_000;
  await clock.advance(20);
  ticker.cancel();
  expect(ticks).toEqual([20, 10]);
});
