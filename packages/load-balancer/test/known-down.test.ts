import { pick, seededRandom } from "@quorate/runtime";
import { VirtualClock } from "@quorate/runtime/testing";
import { expect, it } from "vitest";
import { POLICY_NAMES } from "../src/core/policy-options.ts";
import { createLoadBalancer, SUCCESS } from "../src/index.ts";
import { randomFleet } from "./random-fleet.ts";

const SEEDS = Number(process.env.DOWN_SEEDS ?? 30);
const FIRST_SEED = Number(process.env.DOWN_FIRST_SEED ?? 1);
const FAULTS = [
  { kind: "failure", reason: "connect" },
  { kind: "failure", reason: "timeout" },
  { kind: "failure", reason: "status", status: 500 },
  { kind: "failure", reason: "status", status: 503 },
];

/** Sends requests while servers break and recover, and returns the first one that is misdirected. */
async function firstViolation(seed: number, options = {}): Promise<string | undefined> {
  const { random, endpoints } = randomFleet(seed);
  const clock = new VirtualClock();
  const faults = new Map();
  const healthCheck = { check: async ({ id }) => !faults.has(id), intervalMs: 100 };
  await using balancer = createLoadBalancer(
    {
      endpoints,
      policy: pick(random, POLICY_NAMES),
      localZone: pick(random, ["near", undefined]),
      healthCheck: pick(random, [healthCheck, healthCheck, undefined]),
      ...options,
    },
    { clock, random: seededRandom(seed), probe: () => new Promise(() => {}) },
  );
  for (let request = 0; request < 400; request++) {
    if (request % 50 === 0) {
      const share = pick(random, [0.3, 0.7, 0.9]);
      faults.clear();
      for (const { id } of endpoints)
        if (random.next() < share) faults.set(id, pick(random, FAULTS));
    }
    if (request % 5 === 0) await clock.advance(100);
    const exclude = new Set<string>();
    const context = pick(random, [
      { exclude },
      { exclude, hashKey: `user-${request}` },
      { exclude, affinity: pick(random, endpoints).id },
    ]);
    // A write fails over only after a refused connection, and then avoids the servers that it tried.
    for (let outcome = FAULTS[0]; outcome === FAULTS[0] && exclude.size < endpoints.length;) {
      const picked = balancer.pick(context);
      const { id } = picked.endpoint;
      const healthy = balancer.endpoints.flatMap(({ endpoint, state }) =>
        state === "healthy" && !exclude.has(endpoint.id) ? [endpoint.id] : [],
      );
      if (healthy.length > 0 && !healthy.includes(id)) {
        return `seed ${seed}: request ${request} went to ${id}, and not to ${healthy.join()}`;
      }
      outcome = faults.get(id) ?? SUCCESS;
      picked.done(outcome);
      exclude.add(id);
    }
  }
  return undefined;
}

it(
  "no write goes to a server that is known to be down while a healthy one exists",
  { timeout: 60_000 + 500 * SEEDS },
  async () => {
    for (let seed = FIRST_SEED; seed < FIRST_SEED + SEEDS; seed++) {
      expect(await firstViolation(seed)).toBeUndefined();
    }
  },
);

it("planted bug: panic mode at 50% is found to send such writes", async () => {
  const runs = [1, 2, 3, 4].map((seed) => firstViolation(seed, { panicThresholdPercent: 50 }));
  expect(await Promise.all(runs)).toContainEqual(expect.stringContaining("went to"));
});
