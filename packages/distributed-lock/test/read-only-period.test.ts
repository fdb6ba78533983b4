import { describe, expect, it } from "vitest";
import { ReadOnlyPeriod } from "../src/store/read-only-period.ts";

/** Reports one read-only error per second, and returns the time until the first permanent one. */
function retriedForMs(period: ReadOnlyPeriod, startMs: number): number {
  let nowMs = startMs;
  while (!period.isPermanent(nowMs)) nowMs += 1_000;
  return nowMs - startMs;
}

describe("a read-only server", () => {
  it("is retried for 3 s if no request has succeeded yet", () => {
    expect(retriedForMs(new ReadOnlyPeriod(), 0)).toBe(3_000);
  });

  it("is retried for 60 s in each switchover once a request has succeeded", () => {
    const period = new ReadOnlyPeriod();
    period.succeeded();
    expect([0, 71_000].map((startMs) => retriedForMs(period, startMs))).toEqual([60_000, 60_000]);
  });

  it("stays a permanent error although reads succeed", () => {
    const period = new ReadOnlyPeriod();
    period.succeeded();
    const nowMs = retriedForMs(period, 0);
    period.succeeded();
    expect(period.isPermanent(nowMs + 1_000)).toBe(true);
  });
});
