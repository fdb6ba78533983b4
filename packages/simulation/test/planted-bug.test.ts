import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { reportFailure, type TargetResult } from "../src/index.ts";
import { shrink } from "../src/swarm/shrink.ts";
import { counterTarget } from "./counter-cluster.ts";

const SEEDS = 40;

async function firstFailure(
  target: ReturnType<typeof counterTarget>,
  accepts = async (_seed: number) => true,
): Promise<{ readonly seed: number; readonly result: TargetResult } | undefined> {
  for (let seed = 1; seed <= SEEDS; seed++) {
    const result = await target.run(seed, { mode: "safety" });
    if (result.failure && (await accepts(seed))) return { seed, result };
  }
  return undefined;
}

describe("a swarm", () => {
  it("finds a counter that acknowledges before replicating, and reports a shrunk replay", async () => {
    const target = counterTarget("before replication");
    const options = { mode: "safety" } as const;
    // Some seeds fail without any planned fault, which leaves nothing to shrink.
    const needsFaults = async (seed: number) =>
      !(await target.run(seed, { ...options, only: [] })).failure;
    const { seed, result } = (await firstFailure(target, needsFaults))!;
    const report = await reportFailure(target, seed, options, result, { commit: "abc123" });
    expect(report.reason).toMatch(/n[23] counted \d+, and \d+ was acknowledged/);
    for (const part of [`seed ${seed}`, "commit abc123", report.replay, "last events"]) {
      expect(report.text).toContain(part);
    }
    // The replay command alone reproduces the failure.
    const [, only = ""] = /--only ([\d,]+)/.exec(report.replay) ?? [];
    const kept = only.split(",").map(Number);
    expect(kept.length).toBeLessThan(Math.max(2, result.plan.length));
    const again = await target.run(seed, { ...options, only: kept });
    expect(again.failure?.reason).toBe(report.reason);
  });

  it("passes and exercises a counter that replicates first", async () => {
    const target = counterTarget("after replication");
    expect(await firstFailure(target)).toBeUndefined();
    const { coverage, faults, operations } = await target.run(1, { mode: "liveness" });
    expect(coverage["increments"]).toBe(operations);
    expect(operations).toBeGreaterThan(0);
    expect(Object.keys(faults).length).toBeGreaterThan(0);
  });

  it("gives the same result for the same seed, regardless of earlier runs", async () => {
    const target = counterTarget("after replication");
    const first = await target.run(5, { mode: "safety" });
    await target.run(6, { mode: "safety" });
    const again = await target.run(5, { mode: "safety" });
    expect(again).toEqual(first);
  });
});

describe("shrink", () => {
  it("returns exactly the items that the failure needs", async () => {
    await fc.assert(
      fc.property(fc.integer({ min: 1, max: 60 }), fc.array(fc.nat(59)), async (size, all) => {
        const items = [...Array(size).keys()];
        const needed = new Set(all.filter((each) => each < size).slice(0, 4));
        const kept = await shrink(
          items,
          async (candidate) => [...needed].every((each) => candidate.includes(each)),
          1_000,
        );
        expect(new Set(kept)).toEqual(needed);
      }),
    );
  });
});
