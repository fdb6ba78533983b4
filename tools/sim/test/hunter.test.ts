import { describe, expect, it, vi } from "vitest";
import { Hunter } from "../src/mutants/hunter.ts";
import type { Mutant } from "../src/mutants/mutant.ts";
import type { Outcome, runSeeds } from "../src/run-seeds.ts";

const MUTANT: Mutant = { bug: "b", file: "f.ts", original: "a", planted: "b" };
const PASSED: Outcome = { kind: "passed", seeds: 1, reached: {}, rareSeeds: [], cpuSeconds: 1 };
const FAILED: Outcome = { kind: "failed", seed: 7, reason: "lost" };
const TIMEOUT: Outcome = { kind: "timeout", seed: 7, reason: "stuck" };

describe("a planted bug", () => {
  it.each([
    [true, "lost", FAILED, PASSED, false],
    [
      false,
      "the patch uses an unknown name: b is not defined",
      { ...FAILED, reason: "b is not defined" },
      PASSED,
      false,
    ],
    [true, "stuck", TIMEOUT, PASSED, true],
    [false, "seed 7 also fails without the mutant: lost", FAILED, FAILED, false],
    [false, "seed 7 also fails without the mutant: stuck", TIMEOUT, TIMEOUT, true],
    [false, 'seed 7 is stuck, but the mutant does not declare "hangs"', TIMEOUT, PASSED, false],
  ])("has found = %s with the reason: %s", async (found, reason, planted, unmodified, hangs) => {
    const hunter = new Hunter(async (_file, _seeds, mutant) => (mutant ? planted : unmodified));
    const hunted = await hunter.hunt("toy", { ...MUTANT, hangs }, { firstSeed: 5, count: 9 });
    expect(hunted).toEqual({ found, seeds: 3, reason });
  });

  it("shares the unmodified run with other bugs of the same target and seed", async () => {
    const run = vi.fn<typeof runSeeds>(async (_file, seeds, mutant) =>
      mutant ? { ...FAILED, seed: seeds.firstSeed + 1 } : PASSED,
    );
    const hunter = new Hunter(run);
    const hunt = (file: string, firstSeed: number): Promise<unknown> =>
      hunter.hunt(file, MUTANT, { firstSeed, count: 9 });
    await Promise.all([hunt("a", 1), hunt("a", 1), hunt("a", 2), hunt("b", 1)]);
    expect(run.mock.calls.filter((call) => !call[2])).toEqual([
      ["a", { firstSeed: 2, count: 1 }],
      ["a", { firstSeed: 3, count: 1 }],
      ["b", { firstSeed: 2, count: 1 }],
    ]);
  });
});
