import { systemClock, systemRandom } from "@quorate/runtime";
import { expect, test } from "vitest";
import { Watchdog } from "../src/replicate/rounds/watchdog.ts";

/** Returns for each of the gaps whether the work that follows it gets a time limit. */
function limitedAfter(gapsMs: readonly number[]): boolean[] {
  let nowMs = 0;
  const clock = { ...systemClock, now: (): number => nowMs };
  const parts = { actionTimeoutMs: 1_000, runWithin: undefined, clock, random: systemRandom };
  const watchdog = new Watchdog(parts);
  return gapsMs.map((gapMs) => {
    nowMs += gapMs;
    return watchdog.sample() < Infinity;
  });
}

const steady = (gapMs: number): number[] => Array.from({ length: 1_000 }, () => gapMs);

test("work after a pause of 40 ms has a time limit, however busy the node was before", () => {
  for (const gapMs of [0, 1, 5, 39, 40])
    expect(limitedAfter([...steady(gapMs), 40]).at(-1)).toBe(true);
});

test("a node with 50 rounds a second limits at least a third, and one with 1,000 only the first", () => {
  expect(limitedAfter(steady(20)).filter(Boolean).length).toBeGreaterThan(333);
  expect(limitedAfter(steady(1)).lastIndexOf(true)).toBe(0);
});
