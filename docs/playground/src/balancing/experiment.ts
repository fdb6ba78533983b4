import { type MakePolicy, policyOf, simulate } from "@quorate/load-balancer/simulation";

export const MEAN_SERVICE_MS = 10;
export const CLIENTS = 4;
export const MEASURED_MS = 20_000;
const WARM_UP_MS = 2_000;
export const DURATION_MS: number = WARM_UP_MS + MEASURED_MS;
const QUARTER_MS = DURATION_MS / 4;
const SAMPLES_PER_QUARTER = 50;

/** The policies that need neither weights nor keys. */
export const POLICIES = {
  "round-robin": "Takes the servers in rotation.",
  random: "Takes any server.",
  "least-requests": "Takes the server with the fewest of this client’s requests in flight.",
  "two-choices": "Takes the less busy of two random servers.",
  "peak-ewma": "Takes the better of two random servers, by recent latency and requests in flight.",
  "least-response-time": "Takes the lowest product of average latency and requests in flight.",
  prequal: "Probes the servers, and takes the fastest one that is not busy.",
  adaptive: "The default. Weighs each server’s average latency against its requests in flight.",
} as const;

export type Policy = keyof typeof POLICIES;

export interface Conditions {
  /** For each server, the factor by which its requests take longer. */
  readonly slowdowns: readonly number[];
  readonly requestsPerSecond: number;
  readonly seed: number;
}

export interface Request {
  readonly startMs: number;
  readonly endMs: number;
}

export interface Outcome {
  readonly policy: Policy;
  readonly servers: readonly {
    /** The fraction of all requests that the server received. */
    readonly share: number;
    /** Whether the server received more than it can serve, so that its queue grows. */
    readonly isOverloaded: boolean;
    /** The requests that the server handled, in order, including those of the warm-up. */
    readonly requests: readonly Request[];
  }[];
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly p999Ms: number;
}

/** Runs the shipped simulation. Equal conditions give every policy the same requests. */
export function measure(policy: Policy, conditions: Conditions): Outcome {
  const { slowdowns, requestsPerSecond, seed } = conditions;
  const scenario = {
    name: "playground",
    clients: CLIENTS,
    servers: slowdowns.map((slowdown) => ({ speed: 1 / slowdown })),
    meanServiceMs: MEAN_SERVICE_MS,
    requestsPerSecond,
    durationMs: DURATION_MS,
    warmUpMs: WARM_UP_MS,
  };
  const requests = slowdowns.map((): Request[] => []);
  const recorded: MakePolicy = (fleet, random) => {
    const instance = policyOf({ kind: policy })(fleet, random);
    const finished = instance.finished?.bind(instance);
    instance.finished = (server, endMs, latencyMs, ...rest) => {
      requests[server]!.push({ startMs: endMs - latencyMs, endMs });
      finished?.(server, endMs, latencyMs, ...rest);
    };
    return instance;
  };
  const { shares, p50Ms, p99Ms, p999Ms } = simulate(scenario, recorded, { seed });
  const servers = requests.map((handled, at) => ({
    share: shares[at]! / slowdowns.length,
    isOverloaded: hasGrowingQueue(handled),
    requests: handled,
  }));
  return { policy, servers, p50Ms, p99Ms, p999Ms };
}

/** The number of requests in a server's queue, without the one that it is handling. */
export function waitingAt(requests: readonly Request[], nowMs: number): number {
  const present = requests.filter(({ startMs, endMs }) => startMs <= nowMs && nowMs < endMs);
  return Math.max(0, present.length - 1);
}

/** Whether the queue stays longer throughout the run's last quarter than it ever was in the first. */
function hasGrowingQueue(requests: readonly Request[]): boolean {
  const lengthsFrom = (startMs: number): readonly number[] =>
    Array.from({ length: SAMPLES_PER_QUARTER }, (_, at) =>
      waitingAt(requests, startMs + (at * QUARTER_MS) / SAMPLES_PER_QUARTER),
    );
  return Math.min(...lengthsFrom(DURATION_MS - QUARTER_MS)) > Math.max(...lengthsFrom(0));
}
