import { describe, expect, it } from "vitest";
import { POLICY_NAMES } from "../src/core/policy-options.ts";
import type { Endpoint } from "../src/index.ts";
import { type Deployment, rollOut, simulateDeployment } from "./deployment.ts";

const FLEETS = [
  { servers: 2, batch: 1 },
  { servers: 3, batch: 1 },
  { servers: 3, batch: 2 },
  { servers: 10, batch: 1 },
  { servers: 10, batch: 9 },
];
const FAST = { downMs: 200, gapMs: 50 };
const SLOW = { downMs: 20_000, gapMs: 2_000 };

function deployment(
  { servers, batch }: (typeof FLEETS)[number],
  { downMs, gapMs }: typeof FAST,
  changes: Partial<Deployment> = {},
): Deployment {
  const downtimes = rollOut(servers, batch, downMs, gapMs);
  const durationMs = Math.max(...downtimes.map(({ untilMs }) => untilMs)) + 200;
  const load = { requestsPerSecond: 100, meanServiceMs: 10 };
  return { servers, downtimes, durationMs, whileDown: "ECONNREFUSED", ...load, ...changes };
}

describe.each(FLEETS)(
  "restarting $servers servers, $batch at a time, fails no request",
  (fleet) => {
    it("with the default policy", async () => {
      const { failed } = await simulateDeployment(deployment(fleet, FAST), "adaptive", 1);
      expect(failed).toBe(0);
    });

    it.for(POLICY_NAMES)("with %s, at any pace and rate", async (policy) => {
      const runs = [
        deployment(fleet, FAST, { requestsPerSecond: 5 }),
        deployment(fleet, FAST, { requestsPerSecond: 2_000 }),
        deployment(fleet, FAST, { requestsPerSecond: 500, whileDown: "ECONNRESET" }),
        deployment(fleet, SLOW, { requestsPerSecond: 1 }),
        deployment(fleet, SLOW, { requestsPerSecond: 20 }),
        deployment(fleet, SLOW, { requestsPerSecond: 5, whileDown: "ECONNRESET" }),
      ];
      for (const [index, run] of runs.entries()) {
        const seed = 10 * POLICY_NAMES.indexOf(policy) + index;
        const { failed } = await simulateDeployment(run, policy, seed);
        expect({ index, failed }).toEqual({ index, failed: 0 });
      }
    });

    it("when more slow requests are reset than the budget holds", async () => {
      const run = deployment(fleet, FAST, { requestsPerSecond: 2_000, meanServiceMs: 2_000 });
      expect((await simulateDeployment(run, "round-robin", 1)).failed).toBe(0);
    });

    it("with zones, priorities or health checks", async () => {
      const run = deployment(fleet, { downMs: 4_000, gapMs: 50 }, { requestsPerSecond: 50 });
      let checks = 0;
      const check = async (): Promise<void> => {
        if (checks++ % 50 < 25) throw new Error("verdicts lag behind the servers' real state");
      };
      const variants = [
        (all: readonly Endpoint[]) => ({
          endpoints: all.map((one) => ({ ...one, zone: one.port === 0 ? "near" : "far" })),
          localZone: "near",
        }),
        (all: readonly Endpoint[]) => ({
          endpoints: all.map((one) => ({ ...one, priority: one.port % 2 })),
        }),
        () => ({ healthCheck: { check, intervalMs: 200, unhealthyThreshold: 1 } }),
      ];
      for (const options of variants) {
        expect((await simulateDeployment(run, "round-robin", 1, options)).failed).toBe(0);
      }
    });
  },
);

describe("servers that respond with an error while they restart, one at a time", () => {
  it.for([
    [503, 2],
    [503, 3],
    [503, 10],
    [500, 2],
  ] as const)("status %i from %i servers fails no request", async (given) => {
    const [whileDown, servers] = given;
    const changes = { whileDown, requestsPerSecond: 200 };
    const run = deployment({ servers, batch: 1 }, { downMs: 3_000, gapMs: 500 }, changes);
    for (const policy of ["adaptive", "round-robin", "ring-hash"] as const) {
      expect((await simulateDeployment(run, policy, 1)).failed).toBe(0);
    }
  });
});

describe("after a deployment", () => {
  it("every server is back in rotation within seconds", async () => {
    const run = deployment({ servers: 10, batch: 9 }, FAST, { durationMs: 3_000 });
    const { lastSuccessAtMs } = await simulateDeployment(run, "round-robin", 1);
    expect(lastSuccessAtMs.filter((atMs) => atMs > 2_500)).toHaveLength(10);
  });
});

describe("when all servers are down", () => {
  it.each(["ECONNREFUSED", "ECONNRESET", 500, 503] as const)(
    "%s: retries stay within the budget",
    async (whileDown) => {
      const run = deployment({ servers: 10, batch: 10 }, SLOW, {
        whileDown,
        requestsPerSecond: 400,
        durationMs: 2_500,
      });
      const { requests, attempts } = await simulateDeployment(run, "round-robin", 1);
      const budget = 0.2 * requests + 100;
      // The few requests in flight before the outage is detected try all ten servers twice.
      const exempt = typeof whileDown === "number" ? 10 : 250;
      expect(attempts - requests).toBeLessThanOrEqual(budget + exempt);
    },
  );
});
