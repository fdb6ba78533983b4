import { VirtualClock } from "@quorate/runtime/testing";
import { expect, it } from "vitest";
import { withGaps } from "../page/gaps.js";
import { Traffic } from "../src/gateway/administration/traffic.ts";

const NOTHING = { count: 0, queueMs: 0, processingMs: 0, transmissionMs: 0 };

it("retains one point per second for five minutes, with that second's means", async () => {
  const clock = new VirtualClock();
  let sums = NOTHING;
  const history = new Traffic(clock, () => sums);
  history.start();
  history.record(4, false);
  history.record(20, true);
  sums = { count: 2, queueMs: 1, processingMs: 20, transmissionMs: 3 };
  await clock.advance(1_000);
  history.record(8, false);
  sums = { count: 3, queueMs: 1, processingMs: 26, transmissionMs: 5 };
  await clock.advance(2_000);
  const [first, second, third] = history.after(0);
  expect(first).toMatchObject({
    answered: 2,
    failed: 1,
    latency: { maxMs: expect.closeTo(20, 1) },
  });
  expect(first!.parts).toEqual({ queueMs: 0.5, processingMs: 10, transmissionMs: 1.5 });
  expect(second).toMatchObject({ answered: 1, failed: 0, parts: { processingMs: 6 } });
  expect(third).toEqual({ at: third!.at, answered: 0, failed: 0 });
  expect(history.after(first!.at)).toEqual([second, third]);
  await clock.advance(600_000);
  expect(history.after(0)).toHaveLength(300);
  history.stop();
});

it("the charts' lines are interrupted where the gateway recorded nothing", () => {
  const points = [1, 2.1, 62, 63].map((at) => ({ at, answered: 5 }));
  expect(withGaps(points)).toEqual([points[0], points[1], { at: 3.1 }, points[2], points[3]]);
});
