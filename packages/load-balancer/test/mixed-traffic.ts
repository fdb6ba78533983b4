import { type Random, seededRandom } from "@quorate/runtime";
import { MinHeap } from "@quorate/runtime/min-heap/internal";
import { BalancerCore, type CoreOptions } from "../src/core/balancer-core.ts";
import type { PolicyName } from "../src/core/policy-options.ts";
import { isResponse, type Result } from "../src/core/result.ts";
import { RetryBudget } from "../src/core/retry-budget.ts";
import type { Endpoint } from "../src/endpoint.ts";
import type { PickContext } from "../src/pick.ts";
import { type Fault, FAULTS } from "./partial-failure.ts";

/** Requests that cost or fail the same on every server. */
export const ROUTES = ["slow", "broken", "timeout", "long poll", "download", "abandoned"] as const;
export type Route = (typeof ROUTES)[number];

/** Servers with one core each, and a minute of requests that arrive independently of responses. */
export interface MixedTraffic {
  /** By server: its fault, or `undefined` for a healthy one. */
  readonly faults: readonly (Fault | undefined)[];
  readonly clients: number;
  readonly requestsPerSecond: number;
  /** The share of the healthy servers' time that ordinary requests take. */
  readonly load: number;
  /** The share of each route. All other requests are ordinary. */
  readonly routes: Partial<Record<Route, number>>;
  /** From this time on, a further share of the requests gets this result on every server. */
  readonly outage?: { readonly fromMs: number; readonly share: number; readonly result: Result };
  /** Every 15 s, one client sends 20 of these at once. */
  readonly burst?: Route | "ordinary" | undefined;
  /** Whether a healthy server joins after 15 s, and needs 100 times the usual work to warm up. */
  readonly coldServer?: boolean;
  readonly idempotent: boolean;
  readonly durationMs?: number;
  readonly faultsUntilMs?: number;
  readonly options?: Omit<CoreOptions, "policy">;
  /** By server. */
  readonly places?: readonly Pick<Endpoint, "zone" | "priority" | "weight">[];
  /** The number of servers, from the first, that are not standbys. */
  readonly preferred?: number;
  /** The share of the requests that belong to a sticky session. */
  readonly stickyShare?: number;
}

/** What the ordinary requests experienced. */
export interface Experience {
  readonly failedShare: number;
  /** A failed request counts as one that took until its deadline. */
  readonly p99Ms: number;
  /** The longest time in which a healthy server got none of them. */
  readonly idleMs: number;
  /** The fewest that a healthy server got, as a fraction of an equal share. */
  readonly lowestShare: number;
  /** The share of those without a session that went to a standby first. */
  readonly standbyShare: number;
  /** The same in the last 10 s. */
  readonly finalStandbyShare: number;
  /** How often a session has changed its server. */
  readonly moves: number;
  readonly movedSessions: number;
}

interface Request {
  readonly core: BalancerCore;
  readonly budget: RetryBudget;
  readonly route: Route | "ordinary" | "outage";
  readonly atMs: number;
  readonly workMs: number;
  readonly waitMs: number;
  readonly key: number;
  attempts: number;
  tried?: Set<string>;
}

/** An attempt's result, and the times from its start to its first byte and to its end. */
type Response = readonly [result: Result, firstByteMs: number, endMs: number];

const DURATION_MS = 60_000;
const FINAL_MS = 10_000;
const KEYS = 1_000;
const WARM_UP_MS = 5_000;
const FAULTS_FROM_MS = 10_000;
const OUTAGE_FROM_MS = 20_000;
/** Status 500 in half of the outages, and otherwise 503 or 429. */
const OUTAGE_RESULTS = ["failure", "failure", "unavailable", "throttled"] as const;
const BURST_INTERVAL_MS = 15_000;
const BURST_SIZE = 20;
const JOIN_AT_MS = 15_000;
const COLD_FACTOR = 100;
const LONG_POLL_MS = 30_000;
const DOWNLOAD_MS = 3_000;
const FLAP_MS = 2_000;
const SLOW_FACTOR = 20;
const TIMEOUT_FACTOR = 200;
const MAX_ATTEMPTS = 3;

export function randomTraffic(seed: number): MixedTraffic {
  const random = seededRandom(seed).fork("traffic");
  const oneOf = <T>(values: readonly T[]): T => values[Math.floor(random.next() * values.length)]!;
  const servers = oneOf([2, 3, 3, 4, 6, 10, 20, 50]);
  const bad = oneOf([0, 0, Math.ceil((random.next() * servers) / 3)]);
  const routes = ROUTES.filter(() => random.next() < 0.4);
  return {
    faults: Array.from({ length: servers }, (_, at) => (at < bad ? oneOf(FAULTS) : undefined)),
    clients: oneOf([1, 1, 4, 20]),
    requestsPerSecond: Math.max(200, 10 * servers),
    load: oneOf([0.3, 0.5, 0.7]),
    routes: Object.fromEntries(routes.map((route) => [route, oneOf([0.001, 0.005, 0.02])])),
    burst: oneOf([undefined, undefined, "ordinary", "broken"] as const),
    coldServer: oneOf([false, false, true]),
    idempotent: oneOf([false, true]),
  };
}

/** Same as `randomTraffic`, with an outage that fails 2% to 50% of the requests on every server. */
export function randomOutage(seed: number): MixedTraffic {
  const random = seededRandom(seed).fork("outage");
  const share = 0.02 + 0.48 * random.next();
  const fromMs = random.next() < 0.5 ? 0 : OUTAGE_FROM_MS;
  const result = OUTAGE_RESULTS[Math.floor(random.next() * OUTAGE_RESULTS.length)]!;
  return { ...randomTraffic(seed), outage: { fromMs, share, result } };
}

/** Every policy gets the same requests for the same seed. */
export function simulateTraffic(
  traffic: MixedTraffic,
  policy: PolicyName,
  seed: number,
): Experience {
  return new Run(traffic, policy, seededRandom(seed)).experience();
}

class Run {
  readonly #traffic: MixedTraffic;
  readonly #random: Random;
  readonly #faultRandom: Random;
  readonly #cores: readonly BalancerCore[];
  readonly #budgets: readonly RetryBudget[];
  readonly #meanWorkMs: number;
  readonly #timeoutMs: number;
  readonly #events = new MinHeap<{ atMs: number; run(): void }>((a, b) => a.atMs < b.atMs);
  /** By server. */
  readonly #freeAtMs: number[] = [];
  readonly #usedAtMs: number[] = [];
  readonly #served: number[] = [];
  readonly #inFlight: number[] = [];
  readonly #latencies: number[] = [];
  readonly #durationMs: number;
  readonly #firstPicks: { atMs: number; isStandby: boolean }[] = [];
  /** By key: the server that last responded to the session. */
  readonly #sessions = new Map<number, string>();
  readonly #keyRandom: Random;
  #nowMs = 0;
  #failed = 0;
  /** The key of each session that has moved, once for each move. */
  readonly #moves: number[] = [];
  #idleMs = 0;

  constructor(traffic: MixedTraffic, kind: PolicyName, random: Random) {
    const { faults, clients, load, requestsPerSecond } = traffic;
    this.#traffic = traffic;
    this.#random = random.fork("requests");
    this.#faultRandom = random.fork("faults");
    this.#keyRandom = random.fork("keys");
    this.#durationMs = traffic.durationMs ?? DURATION_MS;
    const options = { ...traffic.options, policy: { kind } };
    const healthy = faults.filter((fault) => !fault).length || faults.length;
    this.#meanWorkMs = (1_000 * load * healthy) / requestsPerSecond;
    this.#timeoutMs = TIMEOUT_FACTOR * this.#meanWorkMs;
    this.#cores = Array.from(
      { length: clients },
      (_, at) => new BalancerCore(options, random.fork(`client ${at}`), () => {}, 0),
    );
    this.#budgets = this.#cores.map(() => new RetryBudget());
    this.#join(faults.length, 0);
  }

  experience(): Experience {
    const { burst, coldServer, requestsPerSecond } = this.#traffic;
    if (coldServer) this.#after(JOIN_AT_MS, () => this.#join(1, COLD_FACTOR * this.#meanWorkMs));
    for (let atMs = BURST_INTERVAL_MS; atMs < DURATION_MS; atMs += BURST_INTERVAL_MS) {
      if (burst === undefined) break;
      for (let at = 0; at < BURST_SIZE; at++) this.#after(atMs + at, () => this.#arrive(0, burst));
    }
    const routes = Object.entries(this.#traffic.routes) as [Route, number][];
    const arrive = (): void => {
      let draw = this.#random.next();
      const route = routes.find(([, share]) => (draw -= share) < 0)?.[0] ?? "ordinary";
      this.#arrive(Math.floor(this.#random.next() * this.#cores.length), route);
      if (this.#nowMs >= this.#durationMs)
        this.#usedAtMs.forEach((_, server) => this.#used(server));
      else this.#after(this.#exponential(1_000 / requestsPerSecond), arrive);
    };
    arrive();
    this.#startOutage();
    for (let event = this.#events.pop(); event; event = this.#events.pop()) {
      this.#nowMs = event.atMs;
      event.run();
    }
    const sorted = Float64Array.from(this.#latencies).sort();
    const p99Ms = sorted[Math.floor(0.99 * sorted.length)]!;
    const served = this.#served.filter((_, server) => !this.#traffic.faults[server]);
    const lowestShare = (Math.min(...served) * served.length) / served.reduce((a, b) => a + b, 0);
    return {
      failedShare: this.#failed / sorted.length,
      p99Ms,
      idleMs: this.#idleMs,
      lowestShare,
      standbyShare: this.#standbyShare(0),
      finalStandbyShare: this.#standbyShare(this.#durationMs - FINAL_MS),
      moves: this.#moves.length,
      movedSessions: new Set(this.#moves).size,
    };
  }

  #standbyShare(fromMs: number): number {
    const picks = this.#firstPicks.filter(({ atMs }) => atMs >= fromMs);
    return picks.filter(({ isStandby }) => isStandby).length / picks.length;
  }

  /** The failing requests are additional, so that the servers stay as busy as `load` specifies. */
  #startOutage(): void {
    const { outage, requestsPerSecond } = this.#traffic;
    if (!outage) return;
    const gapMs = (1_000 * (1 - outage.share)) / (outage.share * requestsPerSecond);
    const arrive = (): void => {
      this.#arrive(Math.floor(this.#random.next() * this.#cores.length), "outage");
      if (this.#nowMs < this.#durationMs) this.#after(this.#exponential(gapMs), arrive);
    };
    this.#after(outage.fromMs, arrive);
  }

  #join(servers: number, coldMs: number): void {
    for (let at = 0; at < servers; at++) {
      this.#freeAtMs.push(this.#nowMs + coldMs);
      this.#usedAtMs.push(this.#nowMs + coldMs);
      this.#inFlight.push(0);
      this.#served.push(0);
    }
    const endpoints = this.#freeAtMs.map((_, port) => ({
      id: `${port}`,
      host: "simulated",
      port,
      ...this.#traffic.places?.[port],
    }));
    for (const core of this.#cores) core.update(endpoints, this.#nowMs);
  }

  #arrive(client: number, route: Request["route"]): void {
    const workMs = this.#exponential(this.#meanWorkMs);
    const waitMs = this.#exponential(this.#meanWorkMs);
    const budget = this.#budgets[client]!;
    budget.request(this.#nowMs);
    this.#send({
      core: this.#cores[client]!,
      budget,
      route,
      atMs: this.#nowMs,
      workMs,
      waitMs,
      key: Math.floor(this.#keyRandom.next() * KEYS),
      attempts: 0,
    });
  }

  #send(request: Request): void {
    const { core, route, tried, key } = request;
    const { preferred = Infinity, stickyShare = 0 } = this.#traffic;
    const startedAtMs = this.#nowMs;
    const affinity = this.#sessions.get(key);
    const context: PickContext = {
      ...(core.policy.keyedChooser && { hashKey: `${key}` }),
      ...(affinity && { affinity }),
      ...(tried && { exclude: tried }),
    };
    const server = core.pick(startedAtMs, context);
    if (route === "ordinary" && !tried && !affinity) {
      this.#firstPicks.push({ atMs: startedAtMs, isStandby: server >= preferred });
    }
    this.#probe(core);
    const isRetry = request.attempts++ > 0;
    this.#inFlight[server]!++;
    if (route === "ordinary" && startedAtMs < this.#durationMs) this.#used(server);
    const [result, firstByteMs, endMs] = this.#respond(server, request);
    const isStream = firstByteMs < endMs;
    if (isStream) this.#after(firstByteMs, () => core.fleet.countStream(server, 1));
    this.#after(endMs, () => {
      this.#inFlight[server]!--;
      if (isStream) core.fleet.countStream(server, -1);
      core.finish(server, this.#nowMs, firstByteMs, result, false, startedAtMs, isRetry);
      if (key < stickyShare * KEYS && isResponse(result)) {
        if ((this.#sessions.get(key) ?? `${server}`) !== `${server}`) this.#moves.push(key);
        this.#sessions.set(key, `${server}`);
      }
      const isRetried = this.#traffic.idempotent && !isResponse(result) && result !== "cancelled";
      if (isRetried && request.attempts < MAX_ATTEMPTS && request.budget.withdraw(this.#nowMs)) {
        (request.tried ??= new Set()).add(`${server}`);
        this.#send(request);
      } else if (route === "ordinary" && request.atMs >= WARM_UP_MS) {
        if (result !== "success") this.#failed++;
        const deadlineMs = MAX_ATTEMPTS * this.#timeoutMs;
        this.#latencies.push(result === "success" ? this.#nowMs - request.atMs : deadlineMs);
      }
    });
  }

  #respond(server: number, { route, workMs, waitMs }: Request): Response {
    const timeoutMs = this.#timeoutMs;
    const quickMs = this.#meanWorkMs / 10;
    const whole = (result: Result, ms: number): Response => [result, ms, ms];
    const fault = this.#faultOf(server);
    if (fault === "hang") return whole("failure", timeoutMs);
    if (fault === "trickle") return ["cancelled", quickMs, timeoutMs];
    if (fault) return whole(QUICK_RESULTS[fault], quickMs);
    if (route === "outage") return whole(this.#traffic.outage!.result, quickMs);
    if (route === "broken") return whole("failure", quickMs);
    this.#freeAtMs[server] = Math.max(this.#freeAtMs[server]!, this.#nowMs) + workMs;
    const ms = this.#freeAtMs[server] - this.#nowMs + waitMs;
    if (route === "long poll") return whole("success", ms + LONG_POLL_MS);
    if (route === "timeout" || ms > timeoutMs) return whole("failure", timeoutMs);
    if (route === "abandoned") return whole("cancelled", timeoutMs);
    if (route === "download") return ["success", ms, ms + DOWNLOAD_MS];
    return whole("success", route === "slow" ? ms + SLOW_FACTOR * this.#meanWorkMs : ms);
  }

  #faultOf(server: number): Fault | undefined {
    if (this.#nowMs >= (this.#traffic.faultsUntilMs ?? Infinity)) return undefined;
    const fault = this.#nowMs < FAULTS_FROM_MS ? undefined : this.#traffic.faults[server];
    if (fault === "flap") return Math.floor(this.#nowMs / FLAP_MS) % 2 === 0 ? fault : undefined;
    return fault === "fails half" && this.#faultRandom.next() < 0.5 ? undefined : fault;
  }

  /** Answers the probes of `prequal` at once. */
  #probe({ policy }: BalancerCore): void {
    const nowMs = this.#nowMs;
    for (let at = policy.nextProbe?.(nowMs) ?? -1; at >= 0; at = policy.nextProbe!(nowMs)) {
      const queueMs = Math.max(0, this.#freeAtMs[at]! - nowMs);
      policy.probed!(at, nowMs, this.#inFlight[at]!, queueMs + 2 * this.#meanWorkMs);
    }
  }

  #used(server: number): void {
    if (this.#traffic.faults[server]) return;
    this.#idleMs = Math.max(this.#idleMs, this.#nowMs - this.#usedAtMs[server]!);
    this.#usedAtMs[server] = this.#nowMs;
    this.#served[server]!++;
  }

  #after(delayMs: number, run: () => void): void {
    this.#events.push({ atMs: this.#nowMs + delayMs, run });
  }

  #exponential(mean: number): number {
    return -mean * Math.log(1 - this.#random.next());
  }
}

const QUICK_RESULTS = {
  "429": "throttled",
  "404": "rejected",
  reset: "reset",
  flap: "unavailable",
  "other protocol": "failure",
  "fails half": "failure",
} as const satisfies Partial<Record<Fault, Result>>;
