import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import type { PolicyName } from "../src/index.ts";
import {
  type MixedTraffic,
  randomOutage,
  randomTraffic,
  simulateTraffic,
} from "./mixed-traffic.ts";
import { judgeAffinity, judgePreferences } from "./preferences.ts";

const SEEDS = Number(process.env.MIXED_TRAFFIC_SEEDS ?? 50);
const FIRST_SEED = Number(process.env.MIXED_TRAFFIC_FIRST_SEED ?? 1);
const FAILURE_TOLERANCE = 0.02;
const P99_FACTOR = 1.2;
const MAX_IDLE_MS = 10_000;
/** Below this load, the fastest servers can do all the work, and the policy lets them. */
const BUSY_LOAD = 0.5;

/**
 * The share of the seeds that may miss each goal. By chance, one server gets several failing or
 * stuck requests in a row, which no client can tell from a broken server.
 */
const MISS_RATES = [
  { name: "traffic", generate: randomTraffic, rates: { failures: 0, p99: 0.005, idle: 0.005 } },
  { name: "outages", generate: randomOutage, rates: { failures: 0.005, p99: 0.01, idle: 0.03 } },
];

function missedGoals(
  traffic: MixedTraffic,
  policy: PolicyName,
  seed: number,
  simulate = simulateTraffic,
): string[] {
  const ours = simulate(traffic, policy, seed);
  const roundRobin = simulate(traffic, "round-robin", seed);
  return [
    ours.failedShare > roundRobin.failedShare + FAILURE_TOLERANCE && "failures",
    ours.p99Ms > P99_FACTOR * roundRobin.p99Ms && "p99",
    traffic.load >= BUSY_LOAD && ours.idleMs > MAX_IDLE_MS && "idle",
  ].filter((goal) => goal !== false);
}

it.each(MISS_RATES)(
  "in random $name, the default policy rarely does worse than round robin",
  ({ generate, rates }) => {
    const seeds = Array.from({ length: SEEDS }, (_, at) => FIRST_SEED + at);
    const missed = seeds.map((seed) => missedGoals(generate(seed), "adaptive", seed));
    for (const [goal, rate] of Object.entries(rates)) {
      const misses = seeds.filter((_, at) => missed[at].includes(goal));
      // Three standard deviations allow for the size of the sample.
      const limit = rate * SEEDS + 3 * Math.sqrt(rate * SEEDS);
      expect.soft(misses.length, `${goal}, seeds ${misses.join(", ")}`).toBeLessThanOrEqual(limit);
    }
  },
  900_000,
);

/**
 * Until the first timeout, a hung zone gets all requests and not just its share. A policy that does
 * not follow load keeps using failing servers, and an ejection can outlast the run.
 */
const PREFERENCE_MISS_RATES = [
  ["failures", 0.14],
  ["returns", 0.05],
  ["stays", 0.04],
] as const;

it("zones and priorities rarely cost availability, and keep their traffic while they work", () => {
  const seeds = Array.from({ length: SEEDS }, (_, at) => FIRST_SEED + at);
  const runs = seeds.map((seed) => ({ seed, ...judgePreferences(seed) }));
  for (const [goal, rate] of PREFERENCE_MISS_RATES) {
    const expected = rate * runs.filter(({ missed }) => missed[goal] !== undefined).length;
    const misses = runs.filter(({ missed }) => missed[goal]).map(({ seed }) => seed);
    const limit = expected + 3 * Math.sqrt(expected);
    expect.soft(misses.length, `${goal}, seeds ${misses.join(", ")}`).toBeLessThanOrEqual(limit);
  }
  const judged = runs.filter(({ missed }) => missed.failures !== undefined);
  const excess = judged.reduce((sum, run) => sum + run.ours.failedShare - run.plain.failedShare, 0);
  expect(excess / judged.length).toBeLessThan(FAILURE_TOLERANCE);
}, 900_000);

/**
 * Sessions stay on a failing server for a second, and on a hung one until its first timeouts. A
 * policy that does not follow load keeps them until the server is ejected.
 */
const AFFINITY_MISS_RATE = 0.05;

it("sessions rarely cost availability, under any policy", () => {
  const seeds = Array.from({ length: SEEDS }, (_, at) => FIRST_SEED + at);
  const runs = seeds.map((seed) => ({ seed, ...judgeAffinity(seed) }));
  const expected =
    AFFINITY_MISS_RATE * runs.filter(({ isMissed }) => isMissed !== undefined).length;
  const misses = runs.filter(({ isMissed }) => isMissed).map(({ seed }) => seed);
  expect(misses.length, `seeds ${misses.join(", ")}`).toBeLessThanOrEqual(
    expected + 3 * Math.sqrt(expected),
  );
}, 900_000);

const THREE_HEALTHY: MixedTraffic = {
  faults: [undefined, undefined, undefined],
  clients: 1,
  requestsPerSecond: 200,
  load: 0.7,
  routes: {},
  idempotent: true,
};
const BROKEN_ROUTE = {
  ...THREE_HEALTHY,
  requestsPerSecond: 420,
  routes: { broken: 0.01 },
  burst: "broken",
} as const;
const ABANDONED = { ...THREE_HEALTHY, routes: { abandoned: 0.001, timeout: 0.001 } };
const LONG_POLLS = { ...THREE_HEALTHY, load: 0.5, routes: { "long poll": 0.01 } };

describe.each([
  "adaptive",
  "least-response-time",
  "peak-ewma",
  "least-requests",
  "two-choices",
  "prequal",
] as const)("%s does as well as round robin on three healthy servers", (policy) => {
  it.each([
    ["a broken route", BROKEN_ROUTE],
    ["abandoned requests and timeouts", ABANDONED],
    ["long polls", LONG_POLLS],
  ])("with %s", (_name, traffic) => {
    expect(missedGoals(traffic, policy, 1)).toEqual([]);
  });
});

it("a new server with a slow first response soon gets its share", () => {
  const traffic = { ...THREE_HEALTHY, load: 0.5, coldServer: true };
  expect(simulateTraffic(traffic, "adaptive", 1).lowestShare).toBeGreaterThan(0.5);
});

it("equal servers are not ejected for a success rate that differs by chance", () => {
  const faults = Array.from({ length: 10 }, () => undefined);
  const traffic = { ...THREE_HEALTHY, faults, routes: { broken: 0.005 } };
  expect(simulateTraffic(traffic, "round-robin", 1).idleMs).toBeLessThan(MAX_IDLE_MS);
});

const RETRY_COUNTS = { file: "balancer-core.ts", from: "isRetry === true", to: "false" };

it.each([
  {
    bug: "a retry counts as a failed trial",
    edits: [
      RETRY_COUNTS,
      {
        file: "avoidance.ts",
        from: "symptoms === 0 ? history.avoidedAtMs : history.openTrialAtMs",
        to: "history.avoidedAtMs",
      },
    ],
    traffic: { ...BROKEN_ROUTE, routes: { broken: 0.002 } },
  },
  {
    bug: "a retry counts against its server",
    edits: [RETRY_COUNTS],
    traffic: randomTraffic(1686),
  },
  {
    bug: "a request that others overtook counts against its server",
    edits: [{ file: "avoidance.ts", from: "startedAtMs < history.goodStartAtMs", to: "false" }],
    traffic: ABANDONED,
  },
  {
    bug: "failures that all servers share count against one",
    edits: [{ file: "avoidance.ts", from: "this.#shared.rateWithout(slot)", to: "0" }],
    traffic: { ...THREE_HEALTHY, routes: { broken: 0.3 }, idempotent: false },
  },
  {
    bug: "a long poll is a latency sample",
    edits: [
      {
        file: "latency-estimates.ts",
        from: "return nowMs - latencyMs < firstAtMs",
        to: "return false",
      },
    ],
    traffic: LONG_POLLS,
  },
  {
    bug: "a server that loses every comparison gets no request",
    edits: [{ file: "neglect.ts", from: "this.#chances++ < MAX_CHANCES", to: "false" }],
    traffic: randomTraffic(147),
  },
])("planted bug is found: $bug", async ({ edits, traffic }) => {
  const directory = await mkdtemp(join(tmpdir(), "planted-"));
  onTestFinished(async () => {
    vi.resetModules();
    await rm(directory, { recursive: true });
  });
  vi.resetModules();
  for (const { file, from, to } of edits) {
    const original = fileURLToPath(new URL(`../src/core/${file}`, import.meta.url));
    const source = await readFile(original, "utf8");
    expect(source).toContain(from);
    const planted = source.replace(from, to).replaceAll('from ".', `from "${dirname(original)}/.`);
    await writeFile(join(directory, file), planted);
    vi.doMock(original, () => import(join(directory, file)));
    onTestFinished(() => vi.doUnmock(original));
  }
  const planted = await import("./mixed-traffic.ts");
  const seed = [1, 2, 3, 4, 5].find(
    (one) => missedGoals(traffic, "adaptive", one, planted.simulateTraffic).length > 0,
  );
  expect(seed).toBeDefined();
  expect(missedGoals(traffic, "adaptive", seed!)).toEqual([]);
});
