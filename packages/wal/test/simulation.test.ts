import { describe, expect, it } from "vitest";
import target from "../sim/wal.sim.ts";

describe("on a simulated disk with faults", () => {
  it.each([305, 435, 541, 849, 900, 979, 989])(
    "seed %i: recovery makes a batch durable that a failed sync left in the page cache",
    async (seed) => {
      const { failure } = await target.run(seed, { mode: "safety" });
      expect(failure).toBeUndefined();
    },
  );

  // A corrupt seal is discarded, the disk fills up before a new one is written, and then the last
  // batch is corrupted. The log cannot distinguish that double fault from a torn write.
  it("seed 1795285445: the checker tolerates corruption after a failed open", async () => {
    const { failure } = await target.run(1_795_285_445, { mode: "liveness" });
    expect(failure).toBeUndefined();
  });

  it("the same seed gives the same trace", async () => {
    const first = await target.run(7, { mode: "safety" });
    expect(await target.run(7, { mode: "safety" })).toEqual(first);
    expect((await target.run(8, { mode: "safety" })).traceHash).not.toBe(first.traceHash);
  });

  it("100 seeds pass and reach every coverage point", async () => {
    const exercised = new Set<string>();
    for (let seed = 1; seed <= 100; seed++) {
      const { failure, coverage } = await target.run(seed, { mode: "safety" });
      expect(failure).toBeUndefined();
      for (const name of target.coverage) if (coverage[name]! > 0) exercised.add(name);
    }
    expect(target.coverage.filter((name) => !exercised.has(name))).toEqual([]);
  });
});
