import { MinHeap } from "@quorate/runtime/min-heap/internal";
import { type Random, seededRandom } from "@quorate/runtime";
import { is, type OptionRules, type Rule } from "@quorate/runtime/options/internal";
import type { OutlierOptions } from "../core/outlier-detector.ts";
import type { MakePolicy } from "../core/policy.ts";
import type { CoreOptions } from "../core/balancer-core.ts";
import { validate } from "../load-balancer-error.ts";
import { OUTLIER_DETECTION } from "../validation.ts";
import { type Scenario, SCENARIO_RULES } from "./scenario.ts";
import { ServerLatencies } from "./server-latencies.ts";
import { SimulatedServer } from "./simulated-server.ts";
import { SimulatedClient } from "./simulated-client.ts";

/** The measurements of a simulation, excluding the warm-up. */
export interface SimulationResult {
  /** Number of requests that succeeded, possibly after retries. */
  readonly succeeded: number;
  /** Number of requests whose last attempt failed. */
  readonly failed: number;
  /** Median latency of successful requests, in ms from the first attempt. */
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly p999Ms: number;
  /** The attempts that each server received, as a multiple of an equal share. */
  readonly shares: readonly number[];
}

/** Options for `simulate`. */
export interface SimulateOptions {
  /** The same seed gives the same result, and the same requests for every policy. @default 1 */
  readonly seed?: number;
  /** Outlier detection in each client. When off, only the policy is measured. @default false */
  readonly outlierDetection?: OutlierOptions | false;
}

const RULES: OptionRules<SimulateOptions> = {
  seed: is.either(is.number(), is.string),
  outlierDetection: OUTLIER_DETECTION,
};
const POLICY: Rule = {
  expected: 'the result of policyOf() or "oracle"',
  accepts: (value) => value === "oracle" || typeof value === "function",
};

/**
 * Simulates a scenario. With a policy, each client knows only its own requests. The oracle knows
 * when each server would finish the request, and picks the earliest.
 *
 * @throws {LoadBalancerError} `invalid-option`
 */
export function simulate(
  scenario: Scenario,
  policy: MakePolicy | "oracle",
  options: SimulateOptions = {},
): SimulationResult {
  validate.argument("scenario", scenario, is.options(SCENARIO_RULES));
  validate.argument("policy", policy, POLICY);
  const { seed = 1, outlierDetection = false } = validate.options("simulate", options, RULES);
  const clientOptions = policy === "oracle" ? policy : { policy, outlierDetection };
  return new Run(scenario, clientOptions, seededRandom(seed)).result();
}

interface Request {
  client: number;
  server: number;
  /** The service time at speed 1, in ms. */
  work: number;
  firstAtMs: number;
  attemptAtMs: number;
  attempts: number;
  inFlightAtArrival: number;
  failed: boolean;
  /** IDs of the servers that were already tried. */
  readonly tried: Set<string>;
}

interface Probe {
  client: number;
  server: number;
}

/** The arrival of a response. `order` keeps simultaneous ones in the order of their scheduling. */
interface Completion {
  readonly kind: "request" | "probe";
  readonly index: number;
  readonly atMs: number;
  readonly order: number;
}

class Run {
  readonly #scenario: Scenario;
  readonly #networkMs: number;
  readonly #servers: readonly SimulatedServer[];
  readonly #latencies: readonly ServerLatencies[];
  readonly #clients: readonly SimulatedClient[];
  readonly #arrivals: Random;
  readonly #events = new MinHeap<Completion>((a, b) =>
    a.atMs === b.atMs ? a.order < b.order : a.atMs < b.atMs,
  );
  #scheduled = 0;
  readonly #requests: Request[] = [];
  readonly #freeRequests: number[] = [];
  readonly #probes: Probe[] = [];
  readonly #freeProbes: number[] = [];
  readonly #measured: number[] = [];
  readonly #attempts: Float64Array;
  #failed = 0;

  constructor(scenario: Scenario, options: CoreOptions | "oracle", random: Random) {
    const { clients, servers, networkMs = 0.25 } = scenario;
    this.#scenario = scenario;
    this.#networkMs = networkMs;
    this.#servers = servers.map((plan) => new SimulatedServer(plan));
    this.#latencies = servers.map(() => new ServerLatencies());
    this.#arrivals = random.fork("arrivals");
    this.#attempts = new Float64Array(servers.length);
    this.#clients =
      options === "oracle"
        ? []
        : Array.from(
            { length: clients },
            (_, at) => new SimulatedClient(servers.length, options, random.fork(`client ${at}`)),
          );
  }

  result(): SimulationResult {
    const { durationMs, requestsPerSecond, clients, meanServiceMs } = this.#scenario;
    let arrivalMs = 0;
    for (;;) {
      arrivalMs += (-Math.log(1 - this.#arrivals.next()) * 1_000) / requestsPerSecond;
      this.#runUntil(Math.min(arrivalMs, durationMs));
      if (arrivalMs > durationMs) break;
      const client = Math.floor(this.#arrivals.next() * clients);
      const work = -Math.log(1 - this.#arrivals.next()) * meanServiceMs;
      this.#arrive(client, work, arrivalMs);
    }
    this.#runUntil(Infinity);
    return this.#summary();
  }

  #arrive(client: number, work: number, nowMs: number): void {
    const at = this.#freeRequests.pop() ?? this.#requests.length;
    const request = (this.#requests[at] ??= {
      client,
      server: 0,
      work,
      firstAtMs: nowMs,
      attemptAtMs: nowMs,
      attempts: 0,
      inFlightAtArrival: 0,
      failed: false,
      tried: new Set(),
    });
    request.client = client;
    request.work = work;
    request.firstAtMs = nowMs;
    request.attempts = 0;
    request.tried.clear();
    this.#send(at, request, nowMs);
  }

  #send(at: number, request: Request, nowMs: number): void {
    const arrivalMs = nowMs + this.#networkMs;
    const client = this.#clients[request.client];
    const slot = client
      ? client.pick(nowMs, request.tried)
      : this.#oraclePick(arrivalMs, request.work);
    const server = this.#servers[slot] as SimulatedServer;
    request.server = slot;
    request.attemptAtMs = nowMs;
    request.attempts++;
    request.tried.add(String(slot));
    if (nowMs >= this.#scenario.warmUpMs) {
      this.#attempts[slot] = (this.#attempts[slot] as number) + 1;
    }
    const failsAfterMs = server.failsAfterMs(arrivalMs);
    request.failed = failsAfterMs !== undefined;
    request.inFlightAtArrival = server.inFlight++;
    const endMs =
      failsAfterMs === undefined
        ? server.accept(arrivalMs, request.work)
        : arrivalMs + failsAfterMs;
    this.#schedule("request", at, endMs + this.#networkMs);
    if (client) this.#sendProbes(request.client, client, nowMs);
  }

  #sendProbes(at: number, client: SimulatedClient, nowMs: number): void {
    for (let slot = client.nextProbe(nowMs); slot >= 0; slot = client.nextProbe(nowMs)) {
      const index = this.#freeProbes.pop() ?? this.#probes.length;
      const probe = (this.#probes[index] ??= { client: at, server: slot });
      probe.client = at;
      probe.server = slot;
      this.#schedule("probe", index, nowMs + 2 * this.#networkMs);
    }
  }

  #schedule(kind: Completion["kind"], index: number, atMs: number): void {
    this.#events.push({ kind, index, atMs, order: this.#scheduled++ });
  }

  #runUntil(untilMs: number): void {
    while ((this.#events.peek()?.atMs ?? Infinity) < untilMs) {
      const { kind, index, atMs } = this.#events.pop()!;
      if (kind === "request") this.#finish(index, atMs);
      else this.#finishProbe(index, atMs);
    }
  }

  #finish(at: number, nowMs: number): void {
    const request = this.#requests[at] as Request;
    const server = this.#servers[request.server] as SimulatedServer;
    server.inFlight--;
    const latencyMs = nowMs - request.attemptAtMs;
    const isRetry = request.tried.size > 1;
    this.#clients[request.client]?.finished(
      request.server,
      nowMs,
      latencyMs,
      request.failed,
      isRetry,
    );
    if (!request.failed) {
      this.#latencies[request.server]?.add(
        request.inFlightAtArrival,
        latencyMs - 2 * this.#networkMs,
      );
    } else if (request.attempts <= (this.#scenario.retries ?? 2)) {
      this.#send(at, request, nowMs);
      return;
    }
    if (request.firstAtMs >= this.#scenario.warmUpMs) {
      if (request.failed) this.#failed++;
      else this.#measured.push(nowMs - request.firstAtMs);
    }
    this.#freeRequests.push(at);
  }

  /** A failing server also fails its probes, so the client receives no probe response. */
  #finishProbe(index: number, nowMs: number): void {
    const { client, server } = this.#probes[index] as Probe;
    this.#freeProbes.push(index);
    if (this.#servers[server]?.failsAfterMs(nowMs) !== undefined) return;
    const { inFlight } = this.#servers[server] as SimulatedServer;
    const latencyMs = (this.#latencies[server] as ServerLatencies).medianNear(inFlight);
    this.#clients[client]?.probed(server, nowMs, inFlight, latencyMs);
  }

  /** The oracle's pick. It accounts for pauses and speed changes that are still to come. */
  #oraclePick(nowMs: number, work: number): number {
    let best = 0;
    let bestEndMs = Infinity;
    for (const [at, server] of this.#servers.entries()) {
      if (server.failsAfterMs(nowMs) !== undefined) continue;
      const endMs = server.wouldEndAtMs(nowMs, work);
      if (endMs >= bestEndMs) continue;
      best = at;
      bestEndMs = endMs;
    }
    return best;
  }

  #summary(): SimulationResult {
    const sorted = Float64Array.from(this.#measured).sort();
    const percentile = (share: number): number =>
      sorted[Math.min(sorted.length - 1, Math.floor(share * sorted.length))] ?? Number.NaN;
    const total = this.#attempts.reduce((sum, count) => sum + count, 0);
    return {
      succeeded: sorted.length,
      failed: this.#failed,
      p50Ms: percentile(0.5),
      p99Ms: percentile(0.99),
      p999Ms: percentile(0.999),
      shares: Array.from(this.#attempts, (count) => (count * this.#attempts.length) / total),
    };
  }
}
