import { seededRandom } from "@quorate/runtime";
import { VirtualClock } from "@quorate/runtime/testing";
import type { PolicyName } from "../src/core/policy-options.ts";
import { createLoadBalancer, type Endpoint, type LoadBalancerOptions } from "../src/index.ts";

/** A period in which one server is down. It starts by resetting the requests in flight. */
export interface Downtime {
  readonly server: number;
  readonly fromMs: number;
  readonly untilMs: number;
}

/** A schedule of restarts, and the load that one client sends during it. */
export interface Deployment {
  readonly servers: number;
  readonly downtimes: readonly Downtime[];
  /** How requests fail while a server is down. A port forwarder accepts and then resets. */
  readonly whileDown: "ECONNREFUSED" | "ECONNRESET" | 500 | 503;
  readonly requestsPerSecond: number;
  readonly meanServiceMs: number;
  readonly durationMs: number;
}

export interface DeploymentResult {
  readonly requests: number;
  readonly failed: number;
  readonly attempts: number;
  /** By server: the time of its last successful response. */
  readonly lastSuccessAtMs: readonly number[];
}

const ROUND_TRIP_MS = 1;

/** Runs a deployment against `execute` of a real balancer, in virtual time. */
export async function simulateDeployment(
  deployment: Deployment,
  policy: PolicyName,
  seed: number,
  options: (endpoints: readonly Endpoint[]) => Partial<LoadBalancerOptions> = () => ({}),
): Promise<DeploymentResult> {
  const { servers, downtimes, whileDown, requestsPerSecond, meanServiceMs } = deployment;
  const clock = new VirtualClock();
  const random = seededRandom(seed);
  const exponential = (mean: number): number => -Math.log(1 - random.next()) * mean;
  const sleep = (ms: number): Promise<void> => new Promise((wake) => clock.setTimer(ms, wake));
  const downtimeWithin = ({ port }: Endpoint, ms: number): Downtime | undefined =>
    downtimes.find(
      ({ server, fromMs, untilMs }) =>
        server === port && fromMs <= clock.now() + ms && clock.now() < untilMs,
    );
  const result = { requests: 0, failed: 0, attempts: 0, lastSuccessAtMs: [] as number[] };

  async function send(endpoint: Endpoint): Promise<void> {
    result.attempts++;
    const serviceMs = ROUND_TRIP_MS + exponential(meanServiceMs);
    const downtime = downtimeWithin(endpoint, serviceMs);
    if (downtime === undefined) {
      await sleep(serviceMs);
      result.lastSuccessAtMs[endpoint.port] = clock.now();
      return;
    }
    const upMs = downtime.fromMs - clock.now();
    await sleep(Math.max(ROUND_TRIP_MS, upMs));
    const failure = upMs > 0 ? "ECONNRESET" : whileDown;
    const details = typeof failure === "number" ? { status: failure } : { code: failure };
    throw Object.assign(new Error(`server ${endpoint.id}: ${failure}`), details);
  }

  async function probe(endpoint: Endpoint): Promise<{ inFlight: number; latencyMs: number }> {
    if (downtimeWithin(endpoint, 0)) throw new Error("the server is down");
    return { inFlight: 0, latencyMs: meanServiceMs };
  }

  const endpoints = Array.from({ length: servers }, (_, port) => ({
    id: `s${port}`,
    host: "simulated",
    port,
  }));
  await using balancer = createLoadBalancer(
    { endpoints, policy, ...options(endpoints) },
    { clock, probe, random: random.fork("balancer") },
  );
  await balancer.start();
  const requests: Promise<unknown>[] = [];
  while (clock.now() < deployment.durationMs) {
    const hashKey = `key ${result.requests++}`;
    const context = ["ring-hash", "maglev", "bounded-load"].includes(policy) ? { hashKey } : {};
    const request = balancer.execute(({ endpoint }) => send(endpoint), {
      idempotent: true,
      context,
    });
    requests.push(request.catch(() => result.failed++));
    await clock.advance(exponential(1_000 / requestsPerSecond));
  }
  await clock.until(Promise.all(requests));
  return result;
}

/** Restarts the servers `batch` at a time, with `gapMs` in which all are up between batches. */
export function rollOut(servers: number, batch: number, downMs: number, gapMs: number): Downtime[] {
  return Array.from({ length: servers }, (_, server) => {
    const fromMs = 500 + Math.floor(server / batch) * (downMs + gapMs);
    return { server, fromMs, untilMs: fromMs + downMs };
  });
}
