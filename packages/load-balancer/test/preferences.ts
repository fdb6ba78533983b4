import { seededRandom } from "@quorate/runtime";
import { POLICY_NAMES, type PolicyName } from "../src/core/policy-options.ts";
import { type MixedTraffic, randomOutage, simulateTraffic } from "./mixed-traffic.ts";
import { FAULTS } from "./partial-failure.ts";

const FAILURE_TOLERANCE = 0.02;
const MAX_STANDBY_SHARE = 0.05;
const FOLLOW_LOAD: readonly PolicyName[] = [
  "adaptive",
  "least-response-time",
  "peak-ewma",
  "least-requests",
  "two-choices",
  "prequal",
];

/** Places for servers, starting with the preferred one. The local zone is `near`. */
export const LAYOUTS = [
  [{ zone: "near" }, { zone: "far" }],
  [{ priority: 0 }, { priority: 1 }],
  [{ priority: 0 }, { priority: 1 }, { priority: 2 }],
  [{ zone: "near" }, { zone: "far" }, { zone: "near", priority: 1 }],
] as const;

/** An outage from 10 s to 35 s, with a policy, zones, priorities, weights and sticky sessions. */
export function randomPreferences(seed: number): { traffic: MixedTraffic; policy: PolicyName } {
  const random = seededRandom(seed).fork("preferences");
  const oneOf = <T>(values: readonly T[]): T => values[Math.floor(random.next() * values.length)]!;
  const policy = oneOf(["adaptive", oneOf(POLICY_NAMES), oneOf(POLICY_NAMES)] as const);
  const layout = oneOf(LAYOUTS);
  const sizes = layout.map(() => oneOf([1, 2, 3, 3, 6]));
  const weights = oneOf([[1], [1, 2]]);
  const places = layout.flatMap((place, at) =>
    Array.from({ length: sizes[at]! }, () => ({ ...place, weight: oneOf(weights) })),
  );
  const preferred = sizes[0]!;
  const broken = oneOf([0, Math.ceil(random.next() * preferred), preferred, preferred]);
  const kinds = oneOf([[oneOf(FAULTS)], [oneOf(FAULTS)], FAULTS]);
  const breaksStandby = broken < places.length - 1 && random.next() < 0.25;
  const faults = places.map((_, at) =>
    at < broken || (breaksStandby && at === preferred) ? oneOf(kinds) : undefined,
  );
  const healthy = faults.filter((fault) => !fault).length;
  const { outage, routes, burst, idempotent } = randomOutage(seed);
  const traffic = {
    faults,
    routes,
    burst,
    idempotent,
    ...((broken === 0 || random.next() < 0.25) && { outage: outage! }),
    clients: oneOf([1, 1, 4]),
    requestsPerSecond: 100,
    // Each place can do all the work alone.
    load: (oneOf([0.3, 0.5]) * Math.min(healthy, ...sizes)) / healthy,
    durationMs: 90_000,
    faultsUntilMs: 35_000,
    places,
    preferred,
    stickyShare: oneOf([0, 0, 0.2]),
    options: {
      localZone: "near",
      ...(random.next() < 0.15 && { outlierDetection: { maxEjectionPercent: oneOf([10, 50]) } }),
    },
  };
  return { traffic, policy };
}

/**
 * Whether the policy can tell the faults from the requests' own. A zone that fails half of its
 * requests looks like a broken route, and only avoidance judges 404s and slow bodies.
 */
function isDetectable({ faults }: MixedTraffic, policy: PolicyName): boolean {
  if (faults.includes("fails half")) return false;
  return FOLLOW_LOAD.includes(policy) || !(faults.includes("404") || faults.includes("trickle"));
}

/** By goal: whether a seed misses it, or `undefined` if the goal does not apply. */
export function judgePreferences(seed: number) {
  const { traffic, policy } = randomPreferences(seed);
  const places = traffic.places!.map(({ weight }) => ({ weight: weight! }));
  const ours = simulateTraffic(traffic, policy, seed);
  const plain = simulateTraffic({ ...traffic, places }, policy, seed);
  const hasFault = traffic.faults[0] !== undefined;
  const failsMore = ours.failedShare > plain.failedShare + FAILURE_TOLERANCE;
  const missed = {
    failures: isDetectable(traffic, policy) ? failsMore : undefined,
    returns: hasFault ? ours.finalStandbyShare > MAX_STANDBY_SHARE : undefined,
    stays: hasFault ? undefined : ours.standbyShare > MAX_STANDBY_SHARE,
  };
  return { missed, ours, plain };
}

/**
 * Compares a run in which every request has a session with the same run without sessions. In half
 * of the seeds, the servers have no zones or priorities.
 */
export function judgeAffinity(seed: number) {
  const { traffic: preferring, policy } = randomPreferences(seed);
  const places = preferring.places!.map(({ weight }) => ({ weight: weight! }));
  const traffic = seed % 2 === 0 ? preferring : { ...preferring, places };
  const ours = simulateTraffic({ ...traffic, stickyShare: 1 }, policy, seed);
  const plain = simulateTraffic({ ...traffic, stickyShare: 0 }, policy, seed);
  const failsMore = ours.failedShare > plain.failedShare + FAILURE_TOLERANCE;
  return { isMissed: isDetectable(traffic, policy) ? failsMore : undefined, policy, ours, plain };
}
