import type { Consensus } from "@quorate/replication/member";
import type { ActionContext } from "@quorate/replication/replicate";
import { expect, test } from "vitest";
import { A, createLab, type Node, PEERS } from "./lab.ts";

const HOUR_MS = 3_600_000;

function run(this: ActionContext): number {
  return this.now;
}

export function clockCases(consensus: Consensus): void {
  function createClockLab() {
    const lab = createLab(consensus, { actions: { run } });
    const expectTime = async (node: Node, aheadMs = 0): Promise<void> => {
      const timeMs = await lab.done(node.actions.run());
      expect(Math.abs(timeMs - lab.clock.now() - aheadMs)).toBeLessThan(1_000);
    };
    return { ...lab, expectTime };
  }

  test.each([
    [HOUR_MS, 3],
    [-HOUR_MS, 3],
    [HOUR_MS, 2],
    [-HOUR_MS, 2],
  ])(
    "a clock that is off by %i ms among %i is not used, and is reported",
    async (skewMs, count) => {
      const { startAll, start, done, clock, skewsMs, warnings, expectTime } = createClockLab();
      const [a, b, c] = await startAll();
      if (count === 2) await done(c.stop());
      await clock.advance(7_000);
      skewsMs.set(A, skewMs);
      await expectTime(a);
      await clock.advance(2_000);
      await expectTime(b);
      expect(warnings("QUORATE_CLOCK_SKEW")).toHaveLength(1);
      expect(a.metrics().clockSkewMs / skewMs).toBeCloseTo(1);

      const restarted = await start(A);
      await done(restarted.ready());
      await expectTime(restarted);
      expect(restarted.explain().join()).toContain("clock");
      skewsMs.clear();
      await clock.advance(2_000);
      expect(restarted.explain().join()).not.toContain("clock");
    },
  );

  test("a node that was cut off for long does not use its wrong clock for a waiting call", async () => {
    const { startAll, done, clock, skewsMs, isolate, heal } = createClockLab();
    const node = (await startAll()).find((each) => !each.status().isLeader)!;
    skewsMs.set(node.address, HOUR_MS);
    await clock.advance(2_000);
    isolate(node.address);
    await clock.advance(8_000);
    const call = node.actions.run();
    await clock.advance(10);
    heal();
    expect(await done(call)).toBeLessThanOrEqual(clock.now());
  });

  test("this.now follows a jump of all clocks, and only repair() sets it back", async () => {
    const { startAll, done, clock, skewsMs, expectTime } = createClockLab();
    const [a, b] = await startAll();
    for (const address of PEERS) skewsMs.set(address, HOUR_MS);
    await expectTime(a, HOUR_MS);
    skewsMs.clear();
    await expectTime(a, HOUR_MS);
    await clock.advance(2_000);
    expect(a.explain()).toEqual([expect.stringContaining("call repair()")]);
    await done(a.repair());
    await expectTime(b);
  });
}
