import { type Random, seededRandom } from "@quorate/runtime";
import type { Scenario, ServerPlan, SpeedChange } from "./scenario.ts";

const SERVERS = 40;
const CLIENTS = 20;
const MEAN_SERVICE_MS = 8;
const DURATION_MS = 20_000;
const WARM_UP_MS = 5_000;
const PAUSE_MS = 500;
const MEAN_TIME_BETWEEN_PAUSES_MS = 60_000;
const FAST_FAILURE_MS = 0.5;
const TIMEOUT_MS = 250;

/** Builds a scenario. Its random elements depend only on the seed. */
export type MakeScenario = (seed: number) => Scenario;

/**
 * The benchmark's scenarios. The default policy was tuned on the first eight, but not on the two
 * with black holes.
 */
export const SCENARIOS: readonly [MakeScenario, ...MakeScenario[]] = [
  homogeneous,
  heterogeneous,
  pauses,
  oneSlow,
  oneFailsFast,
  rollingRestart,
  coldStart,
  zoneOutage,
  blackHole,
  zoneBlackHole,
];

/** Identical servers at 90% load, which leaves little spare capacity. */
function homogeneous(): Scenario {
  return scenario(
    "homogeneous at 90 %",
    0.9,
    fleet(() => ({ speed: 1 })),
  );
}

/** Half of the servers are twice as fast as the others, at 60% load. */
function heterogeneous(): Scenario {
  return scenario(
    "heterogeneous 2:1",
    0.6,
    fleet((at) => ({ speed: at % 2 === 0 ? 4 / 3 : 2 / 3 })),
  );
}

/** Each server pauses for 500 ms about once a minute, at 70% load. */
function pauses(seed: number): Scenario {
  const random = seededRandom(seed).fork("pauses");
  const servers = fleet(() => ({ speed: 1, changes: pausesOf(random) }));
  return scenario("500-ms pauses", 0.7, servers);
}

/** One server is 16 times slower than the others, at 70% load. */
function oneSlow(): Scenario {
  return scenario(
    "one server 16 × slower",
    0.7,
    fleet((at) => ({ speed: at === 0 ? 1 / 16 : 1 })),
  );
}

/** One server fails every request immediately, at 70% load. */
function oneFailsFast(): Scenario {
  const failures = [{ fromMs: 0, untilMs: Infinity, afterMs: FAST_FAILURE_MS }];
  const servers = fleet((at) => ({ speed: 1, ...(at === 0 && { failures }) }));
  return scenario("one server fails fast", 0.7, servers);
}

/** Each server in sequence is down for 500 ms and then at half speed for 500 ms, at 60% load. */
function rollingRestart(): Scenario {
  const servers = fleet((at) => {
    const fromMs = WARM_UP_MS + (at * (DURATION_MS - WARM_UP_MS)) / SERVERS;
    const untilMs = fromMs + 500;
    return {
      speed: 1,
      changes: [
        { fromMs: untilMs, speed: 0.5 },
        { fromMs: untilMs + 500, speed: 1 },
      ],
      failures: [{ fromMs, untilMs, afterMs: FAST_FAILURE_MS }],
    };
  });
  return scenario("rolling restart", 0.6, servers);
}

/**
 * New clients, measured from their first request, at 60% load. A quarter of the servers start at a
 * quarter of their speed and warm up over five seconds.
 */
function coldStart(): Scenario {
  const warming = [1, 2, 3, 4, 5].map((second) => ({
    fromMs: second * 1_000,
    speed: 0.25 + 0.15 * second,
  }));
  const servers = fleet((at) => (at % 4 === 0 ? { speed: 0.25, changes: warming } : { speed: 1 }));
  return { ...scenario("cold start", 0.6, servers), warmUpMs: 0, durationMs: DURATION_MS / 2 };
}

/** A quarter of the servers refuse connections in the second half of the run, at 60% load. */
function zoneOutage(): Scenario {
  return scenario("zone outage", 0.6, failing(FAST_FAILURE_MS, 4));
}

/** One server accepts requests but never responds in the second half of the run, at 70% load. */
function blackHole(): Scenario {
  return scenario("one black hole", 0.7, failing(TIMEOUT_MS, SERVERS));
}

/** Same as `blackHole` for a quarter of the servers, at 60% load. */
function zoneBlackHole(): Scenario {
  return scenario("zone of black holes", 0.6, failing(TIMEOUT_MS, 4));
}

/** One in `every` servers fails during the second half of the run. */
function failing(afterMs: number, every: number): readonly ServerPlan[] {
  const failures = [{ fromMs: DURATION_MS / 2, untilMs: Infinity, afterMs }];
  return fleet((at) => ({ speed: 1, ...(at % every === 0 && { failures }) }));
}

function fleet(plan: (at: number) => ServerPlan): readonly ServerPlan[] {
  return Array.from({ length: SERVERS }, (_, at) => plan(at));
}

function scenario(name: string, load: number, servers: readonly ServerPlan[]): Scenario {
  return {
    name,
    clients: CLIENTS,
    servers,
    meanServiceMs: MEAN_SERVICE_MS,
    requestsPerSecond: (load * SERVERS * 1_000) / MEAN_SERVICE_MS,
    durationMs: DURATION_MS,
    warmUpMs: WARM_UP_MS,
  };
}

function pausesOf(random: Random): readonly SpeedChange[] {
  const changes: SpeedChange[] = [];
  for (let atMs = 0; ; atMs += PAUSE_MS) {
    atMs += -Math.log(1 - random.next()) * MEAN_TIME_BETWEEN_PAUSES_MS;
    if (atMs > DURATION_MS) return changes;
    changes.push({ fromMs: atMs, speed: 0 }, { fromMs: atMs + PAUSE_MS, speed: 1 });
  }
}
