import { describe, expect, it } from "vitest";
import target from "../sim/stream.sim.ts";

/** Seeds with crashes, rescaling, disk failures and slow calls. */
const SEEDS = [3, 5, 9, 22, 28, 33, 97, 156, 361, 628, 1612, 69_514, 73_159];

describe("pipelines on a process that crashes", () => {
  it.each(SEEDS)(
    "seed %i: each record takes effect once, and a replay gives the same trace",
    async (seed) => {
      const result = await target.run(seed, { mode: "safety" });
      expect(result.failure).toBeUndefined();
      expect(result.coverage["finished runs"]).toBe(1);
      expect(await target.run(seed, { mode: "safety" })).toEqual(result);
    },
  );

  it("records are read although checkpoints run back to back with a single credit", async () => {
    const { failure, simulatedMs } = await target.run(170_995_304, { mode: "safety" });
    expect(failure).toBeUndefined();
    expect(simulatedMs).toBeLessThan(60_000);
  });

  it("forty more seeds pass", async () => {
    for (let seed = 1_000; seed < 1_040; seed++) {
      const { failure } = await target.run(seed, { mode: "safety" });
      expect(failure).toBeUndefined();
    }
  });
});
