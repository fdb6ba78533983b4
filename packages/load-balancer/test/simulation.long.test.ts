import { describe, expect, it } from "vitest";
import { policyOf, type Scenario, SCENARIOS, simulate } from "../src/simulation/index.ts";

const ADAPTIVE = policyOf({ kind: "adaptive" });

/** An M/M/1 queue, whose percentiles are known exactly. */
function single(load: number): Scenario {
  return {
    name: "M/M/1",
    clients: 1,
    servers: [{ speed: 1 }],
    meanServiceMs: 10,
    requestsPerSecond: load * 100,
    durationMs: 4_000_000,
    warmUpMs: 10_000,
    networkMs: 0,
  };
}

describe("simulation", () => {
  it("one server is M/M/1: p50 and p99 of its response time within 7 % of −s·ln(1 − p)/(1 − ρ)", () => {
    for (const load of [0.3, 0.6]) {
      const { p50Ms, p99Ms } = simulate(single(load), policyOf({ kind: "random" }));
      const exact = (percentile: number): number => (-10 * Math.log(1 - percentile)) / (1 - load);
      expect(Math.abs(p50Ms / exact(0.5) - 1)).toBeLessThan(0.07);
      expect(Math.abs(p99Ms / exact(0.99) - 1)).toBeLessThan(0.07);
    }
  });

  it("every measured request either succeeds or fails", () => {
    for (const make of SCENARIOS) {
      const scenario = { ...make(1), durationMs: 12_000 };
      const expected = (scenario.requestsPerSecond * (12_000 - scenario.warmUpMs)) / 1_000;
      const { succeeded, failed } = simulate(scenario, ADAPTIVE);
      expect(Math.abs((succeeded + failed) / expected - 1)).toBeLessThan(0.05);
    }
  });

  it.each(SCENARIOS.map((make) => [make(1).name, make] as const))(
    "%s: the default stays within 2.2 times the oracle's p99 (medians of the bench: 2.0)",
    (_name, make) => {
      const oracle = simulate(make(1), "oracle").p99Ms;
      expect(simulate(make(1), ADAPTIVE).p99Ms / oracle).toBeLessThan(2.2);
    },
  );

  it("a server that fails fast attracts less than its fair share", () => {
    const scenario = SCENARIOS.map((make) => make(1)).find(({ name }) => name.includes("fails"));
    for (const kind of ["adaptive", "peak-ewma", "least-response-time", "prequal"] as const) {
      const { shares } = simulate(scenario as Scenario, policyOf({ kind }));
      expect(shares[0]).toBeLessThan(1);
    }
  });
});
