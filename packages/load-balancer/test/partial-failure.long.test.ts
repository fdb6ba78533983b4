import { seededRandom } from "@quorate/runtime";
import { afterEach, describe, expect, it, vi } from "vitest";
import { Avoidance } from "../src/core/avoidance.ts";
import type { PolicyName } from "../src/index.ts";
import {
  failedShare,
  FAULTS,
  type PartialFailure,
  shareOf,
  simulatePartialFailure,
} from "./partial-failure.ts";

const OTHER_POLICIES = [
  "least-response-time",
  "peak-ewma",
  "least-requests",
  "two-choices",
  "prequal",
] as const;
/** The share of requests by which a policy may fail more than round robin. */
const TOLERANCE = 0.02;
const SEEDS = Number(process.env.PARTIAL_FAILURE_SEEDS ?? 40);

function randomScenario(seed: number): PartialFailure {
  const random = seededRandom(seed).fork("scenario");
  const oneOf = <T>(values: readonly T[]): T => values[Math.floor(random.next() * values.length)];
  const servers = oneOf([2, 3, 3, 4, 6, 10]);
  const bad = 1 + Math.floor(random.next() * (servers - 1));
  const shared = oneOf([oneOf(FAULTS), undefined]);
  return {
    faults: Array.from({ length: servers }, (_, at) =>
      at < bad ? (shared ?? oneOf(FAULTS)) : undefined,
    ),
    callers: oneOf([1, 1, 4, 16]),
    requests: 1_500,
    from: oneOf([0, 200]),
    idempotent: oneOf([false, true]),
    missing: oneOf([0, 0, 0.2]),
  };
}

async function seedsWorseThanRoundRobin(policy: PolicyName, seeds: number) {
  const worse = [];
  for (let seed = 1; seed <= seeds; seed++) {
    const scenario = randomScenario(seed);
    const ours = failedShare(await simulatePartialFailure(scenario, policy, seed));
    if (ours <= TOLERANCE) continue;
    const roundRobin = failedShare(await simulatePartialFailure(scenario, "round-robin", seed));
    if (ours > roundRobin + TOLERANCE) worse.push({ seed, ours, roundRobin, ...scenario });
  }
  return worse;
}

afterEach(() => vi.restoreAllMocks());

describe("with servers that are alive but broken", () => {
  it("the default policy fails at most 2 percentage points more requests than round robin", async () => {
    expect(await seedsWorseThanRoundRobin("adaptive", SEEDS)).toEqual([]);
  });

  it.each(OTHER_POLICIES)("so does %s", async (policy) => {
    expect(await seedsWorseThanRoundRobin(policy, SEEDS / 5)).toEqual([]);
  });

  it("planted bug: a balancer that avoids no endpoint is found to be worse", async () => {
    vi.spyOn(Avoidance.prototype, "reasonFor").mockReturnValue(undefined);
    expect(await seedsWorseThanRoundRobin("adaptive", 8)).not.toEqual([]);
  });
});

describe.each(["hang", "429", "404", "reset", "trickle"] as const)(
  "one server of three: %s",
  (fault) => {
    const faults = [fault, undefined, undefined];

    it.each([1, 8])(
      "%i callers: fewer than 1 in 20 requests fail once it is noticed",
      async (callers) => {
        for (const policy of ["adaptive", ...OTHER_POLICIES] as const) {
          const scenario = { faults, callers, requests: 400, from: 50 };
          const sent = await simulatePartialFailure(scenario, policy, 1);
          expect(failedShare(sent.slice(100)), policy).toBeLessThan(0.05);
        }
      },
    );

    it("the server gets its share back after it recovers", async () => {
      // 80 requests a second, so the last 500 begin 37 s after the recovery.
      const scenario = { faults, callers: 8, requests: 4_500, from: 0, until: 1_000 };
      const sent = await simulatePartialFailure({ ...scenario, meanServiceMs: 100 }, "adaptive", 1);
      expect(shareOf(sent.slice(-500), ({ server }) => server === 0)).toBeGreaterThan(0.25);
    });
  },
);

it.each([0.05, 0.5, 1])(
  "servers that all respond with 404 to a share of %f keep sharing the load",
  async (missing) => {
    const faults = [undefined, undefined, undefined];
    const scenario = { faults, callers: 12, requests: 2_000, from: 0, missing };
    const sent = await simulatePartialFailure(scenario, "adaptive", 1);
    for (const at of faults.keys()) {
      expect(shareOf(sent, ({ server }) => server === at)).toBeGreaterThan(0.2);
    }
  },
);
