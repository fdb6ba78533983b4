import { describe, expect, it } from "vitest";
import { policyOf, type Scenario, SCENARIOS, simulate } from "../src/simulation/index.ts";
import { SimulatedServer } from "../src/simulation/simulated-server.ts";

const ADAPTIVE = policyOf({ kind: "adaptive" });

describe("simulated server", () => {
  it("serves requests in order, stops during a pause and resumes after it", () => {
    const changes = [
      { fromMs: 10, speed: 0 },
      { fromMs: 30, speed: 2 },
    ];
    const server = new SimulatedServer({ speed: 1, changes });
    expect(server.accept(0, 5)).toBe(5);
    expect(server.wouldEndAtMs(0, 10)).toBe(32.5);
    expect(server.accept(0, 10)).toBe(32.5);
    expect(server.accept(40, 4)).toBe(42);
  });
});

describe("simulation", () => {
  it("the result depends only on the seed", () => {
    const scenario = { ...SCENARIOS[2]!(3), durationMs: 6_000 };
    const run = (seed: number): unknown => simulate(scenario, ADAPTIVE, { seed });
    expect(run(1)).toEqual(run(1));
    expect(run(1)).not.toEqual(run(2));
  });

  it.each([0, 1])("a server that fails after %i ms serves no request", (afterMs) => {
    const servers = [{ speed: 1, failures: [{ fromMs: 0, untilMs: Infinity, afterMs }] }];
    const scenario = { ...SCENARIOS[0](1), servers, requestsPerSecond: 10, durationMs: 12_000 };
    const { succeeded, failed } = simulate(scenario, ADAPTIVE);
    expect(succeeded).toBe(0);
    expect(failed).toBeGreaterThan(0);
  });

  describe("black holes, which accept requests and time out after 250 ms", () => {
    const named = (name: string): Scenario =>
      SCENARIOS.map((make) => make(1)).find((scenario) => scenario.name === name) as Scenario;
    const zoneShare = (shares: readonly number[]): number =>
      shares.filter((_, at) => at % 4 === 0).reduce((sum, share) => sum + share, 0) / 10;

    it("golden: the default's percentiles for seed 1", () => {
      const golden = [
        ["one black hole", 11.3, 59, 90.6],
        ["zone of black holes", 12.5, 76.1, 281.6],
      ] as const;
      for (const [name, p50, p99, p999] of golden) {
        const { p50Ms, p99Ms, p999Ms, failed } = simulate(named(name), ADAPTIVE);
        expect([p50Ms, p99Ms, p999Ms].map((ms) => Math.round(10 * ms) / 10)).toEqual([
          p50,
          p99,
          p999,
        ]);
        expect(failed).toBe(0);
      }
    });

    it("the default policy learns to avoid them, and round robin does not", () => {
      // The shares include the first third of the measured time, before the outage.
      const ours = simulate(named("zone of black holes"), ADAPTIVE).shares;
      const round = simulate(
        named("zone of black holes"),
        policyOf({ kind: "round-robin" }),
      ).shares;
      expect(zoneShare(ours)).toBeLessThan(0.4);
      expect(zoneShare(round)).toBeGreaterThan(0.7);
    });

    it("ejecting one black hole lowers the p99 of round robin", () => {
      const scenario = named("one black hole");
      const policy = policyOf({ kind: "round-robin" });
      const without = simulate(scenario, policy);
      const ejecting = simulate(scenario, policy, { outlierDetection: {} });
      expect(without.p99Ms).toBeGreaterThan(250);
      expect(ejecting.p99Ms).toBeLessThan(250);
      expect(ejecting.shares[0]).toBeLessThan((without.shares[0] as number) / 2);
    });

    it("with a quarter of black holes, the 10% ejection limit is too low for round robin", () => {
      const scenario = named("zone of black holes");
      const policy = policyOf({ kind: "round-robin" });
      const capped = simulate(scenario, policy, { outlierDetection: {} });
      const half = simulate(scenario, policy, { outlierDetection: { maxEjectionPercent: 50 } });
      expect(capped.p99Ms).toBeGreaterThan(250);
      expect(half.failed).toBeLessThan(capped.failed / 2);
    });
  });
});
