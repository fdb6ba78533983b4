import { VirtualClock } from "@quorate/runtime/testing";
import { describe, expect, it, vi } from "vitest";
import { SnapshotSchedule } from "../src/driver/snapshot/snapshot-schedule.ts";

const SPACING = { snapshotAfterBytes: 100, snapshotAfterPercent: 25, maxSnapshotAfterPercent: 50 };

/** A schedule whose last snapshot has just finished, after 10 ms. */
async function resting(overrides = {}) {
  const clock = new VirtualClock();
  const onRested = vi.fn<() => void>();
  const schedule = new SnapshotSchedule({ ...SPACING, ...overrides }, clock, onRested);
  const startedMs = clock.now();
  await clock.advance(10);
  schedule.taken(startedMs);
  return { clock, schedule, onRested };
}

describe("a snapshot schedule", () => {
  it("delays a snapshot for 50 times the duration of the last one", async () => {
    const { clock, schedule } = await resting();
    await clock.advance(499);
    expect(schedule.isDue(250, 1_000)).toBe(false);
    await clock.advance(1);
    expect(schedule.isDue(250, 1_000)).toBe(true);
    expect(schedule.isDue(249, 1_000)).toBe(false);
  });

  it("never delays a snapshot beyond the maximum percentage", async () => {
    const { schedule } = await resting();
    expect(schedule.isDue(499, 1_000)).toBe(false);
    expect(schedule.isDue(500, 1_000)).toBe(true);
  });

  it("snapshots a small state after `snapshotAfterBytes`, whatever that costs", async () => {
    const { schedule } = await resting();
    expect(schedule.isDue(99, 200)).toBe(false);
    expect(schedule.isDue(100, 200)).toBe(true);
  });

  it("ignores the cost without a maximum percentage", async () => {
    const { schedule } = await resting({ maxSnapshotAfterPercent: undefined });
    expect(schedule.isDue(250, 1_000)).toBe(true);
  });

  it("does not delay the first snapshot after a start", () => {
    const schedule = new SnapshotSchedule(SPACING, new VirtualClock(), () => {});
    expect(schedule.isDue(250, 1_000)).toBe(true);
  });

  it("reports the end of a rest once, and only if a snapshot still waits for it", async () => {
    const { clock, schedule, onRested } = await resting();
    for (const logBytes of [250, 260]) schedule.isDue(logBytes, 1_000);
    await clock.advance(500);
    expect(onRested).toHaveBeenCalledOnce();
    schedule.taken(clock.now() - 10);
    schedule.isDue(250, 1_000);
    schedule.taken(clock.now() - 10);
    await clock.advance(1_000);
    expect(onRested).toHaveBeenCalledOnce();
  });
});
