import * as fc from "fast-check";
import { expect, test } from "vitest";
import { SnapshotBudget } from "../src/replicate/node/snapshot-budget.ts";

const STEP_MS = 100;
const sizes = fc.integer({ min: 8, max: 30 }).map((exponent) => 2 ** exponent);
const rhythms = fc.array(
  fc.integer({ min: 14, max: 36 }).map((exponent) => 2 ** (exponent / 2)),
  { minLength: 1 },
);

/** Makes calls for two hours, and repeats the pauses between them. */
function run(bytes: number, pausesMs: number[], maxIdleMs?: number) {
  const budget = new SnapshotBudget(maxIdleMs);
  let [nowMs, written] = [0, 0];
  for (let call = 0; nowMs < 7_200_000; call++) {
    const pauseMs = pausesMs[call % pausesMs.length]!;
    let idleMs = 0;
    while (idleMs < pauseMs && !budget.allows(nowMs + idleMs, idleMs)) idleMs += STEP_MS;
    if (idleMs < pauseMs) {
      budget.spend(bytes, nowMs + idleMs, nowMs + idleMs);
      written += bytes;
    }
    nowMs += pauseMs;
  }
  return { budget, nowMs, written };
}

test("with any size and rhythm, snapshots write 40 kB a second, plus a bounded credit", async () => {
  await fc.assert(
    fc.property(sizes, rhythms, (bytes, pausesMs) => {
      const { nowMs, written } = run(bytes, pausesMs);
      expect(written).toBeLessThanOrEqual(40 * nowMs + 10 * bytes);
    }),
  );
});

test("when the calls end, a snapshot follows within twice their longest pause", async () => {
  await fc.assert(
    fc.property(sizes, rhythms, (bytes, pausesMs) => {
      const { budget, nowMs } = run(bytes, pausesMs);
      const idleMs = Math.max(1_500, 2 * Math.max(...pausesMs));
      expect(budget.allows(nowMs + idleMs, idleMs)).toBe(true);
    }),
  );
});

test("with snapshotAfterIdleMs, that pause gets a snapshot after any size and rhythm", async () => {
  await fc.assert(
    fc.property(sizes, rhythms, (bytes, pausesMs) => {
      const { budget, nowMs } = run(bytes, pausesMs, 1_500);
      expect(budget.allows(nowMs + 1_500, 1_500)).toBe(true);
    }),
  );
});
