import { seededRandom } from "@quorate/runtime";
import { describe, expect, it } from "vitest";
import { compare } from "../src/against/compare.ts";
import { ratioOf } from "../src/against/ratio.ts";

/** A machine whose speed drifts by 25 %, with cold starts and 5 % of luck in each set of processes. */
function compareOnModel(seed: number, plantedLoss: number) {
  const source = seededRandom(seed);
  const random = () => source.next();
  let nowMs = 0;
  const start = () => {
    const luck = 1 + 0.05 * random();
    let [cpuMs, coldMs] = [0, 5_000 * random()];
    const run = async (operations: number) => {
      const tookMs = coldMs + operations * luck * (1 + 0.25 * Math.sin(nowMs / 3_000));
      [cpuMs, nowMs, coldMs] = [cpuMs + tookMs, nowMs + tookMs, coldMs / 2];
      return tookMs;
    };
    return { ready: Promise.resolve(), run, cpuMs: () => cpuMs, stop: async () => {} };
  };
  return compare({ start, random, runs: 12, operations: 100, plantedLoss });
}

describe("a comparison of two builds", () => {
  const seeds = Array.from({ length: 100 }, (_, seed) => seed);

  it("rarely finds a difference between equal builds", async () => {
    const results = await Promise.all(seeds.map((seed) => compareOnModel(seed, 0)));
    const alarms = results.filter(({ rate }) => rate.low > 1 || rate.high < 1);
    expect(alarms.length).toBeLessThanOrEqual(10);
  });

  it("finds a planted loss of 5 % in the rate and in the CPU time", async () => {
    for (const seed of seeds.slice(0, 20)) {
      const { rate, cpuPerOperation } = await compareOnModel(seed, 0.05);
      expect(rate.high).toBeLessThan(1);
      expect(cpuPerOperation.low).toBeGreaterThan(1);
    }
  });

  it.each([
    [2, 12.706],
    [6, 2.571],
    [12, 2.201],
    [30, 2.045],
  ])("uses Student's t for %i runs", (runs, t) => {
    const samples = Array.from({ length: runs }, (_, at) => Math.exp(at % 2 ? 1 : -1));
    expect(Math.log(ratioOf(samples).high) * Math.sqrt(runs - 1)).toBeCloseTo(t, 2);
  });
});
