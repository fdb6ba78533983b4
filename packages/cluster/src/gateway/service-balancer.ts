/** The load balancer over the instances of one service, and their statistics. */
import {
  createLoadBalancer,
  type Endpoint,
  type EndpointState,
  type HealthEvent,
  type LoadBalancer,
  type LoadBalancerOptions,
} from "@quorate/load-balancer";
import { type RequestedRestarts, requestedRestartsOf } from "./core/availability.ts";
import type { SupervisedProcess } from "../supervisor/supervised-process.ts";
import { RepeatGuard } from "./repeat-guard.ts";

/** An idle service is marked unhealthy after two failed checks, and healthy after one success. */
const HEALTH_CHECK = {
  intervalMs: 500,
  timeoutMs: 500,
  unhealthyThreshold: 2,
  healthyThreshold: 1,
};
/** Requests beyond `maxInFlight` wait here, and then get 503. */
const PENDING = { max: 1_024, timeoutMs: 1_000 };

export interface BalancerOptions {
  /** Rejects if an instance is not ready. */
  readonly check: (endpoint: Endpoint, timeoutMs: number) => Promise<void>;
  readonly maxInFlight: number;
  readonly createBalancer?: ((defaults: LoadBalancerOptions) => LoadBalancer) | undefined;
}

/** Any other 5xx status reports a dependency, such as a store, which all instances share. */
export function isInstanceFailure(status: number): boolean {
  return status === 500;
}

export class ServiceBalancer implements AsyncDisposable {
  /** @internal */
  readonly balancer: LoadBalancer;
  /** The processes that are expected to run the service. */
  readonly processes: readonly ServiceProcess[];
  readonly #repeats: RepeatGuard;
  readonly #work = new Map<string, { responses: number; ms: number }>();
  /** The counters of each expected instance: as last reported, and before its latest removal. */
  readonly #reported = new Map<string, Counters>();
  readonly #carried = new Map<string, Counters>();

  constructor(
    endpoints: readonly Endpoint[] | AsyncIterable<readonly Endpoint[]>,
    processes: readonly ServiceProcess[],
    { check, maxInFlight, createBalancer = createLoadBalancer }: BalancerOptions,
  ) {
    this.processes = processes;
    this.balancer = createBalancer({
      endpoints,
      healthCheck: {
        check: (endpoint) => check(endpoint, HEALTH_CHECK.timeoutMs),
        ...HEALTH_CHECK,
      },
      concurrency: { limit: maxInFlight },
      pending: PENDING,
    });
    this.#repeats = new RepeatGuard(this.balancer, (each) => check(each, HEALTH_CHECK.timeoutMs));
    this.balancer.onChange(({ type, endpoint: { id } }) => {
      if (type !== "removed") return;
      this.#work.delete(id); // The balancer resets its statistics too.
      const reported = this.#reported.get(id);
      if (reported) this.#carried.set(id, reported);
    });
  }

  /** Decides whether a request that an instance failed may go to another. @internal */
  get repeats(): RepeatGuard {
    return this.#repeats;
  }

  /** Waits for the first list of instances and starts the health checks. */
  start(): Promise<void> {
    this.#repeats.setChecking(true);
    return this.balancer.start();
  }

  /** Returns the expected instances in their order, followed by any other registered ones. */
  status(): ServiceStatus[] {
    const registered = this.#registered();
    const ids = new Set([...this.processes.map(({ id }) => id), ...registered.keys()]);
    return [...ids].map((id) => {
      const process = this.processes.find((each) => each.id === id);
      const current = registered.get(id) ?? UNREGISTERED;
      const counters = added(current, this.#carried.get(id) ?? UNREGISTERED);
      if (process) this.#reported.set(id, counters);
      return { id, ...current, ...counters, ...stateOf(process) };
    });
  }

  /** Returns the total latency of all requests since the start, split by phase. */
  latencySums(): LatencySums {
    const sums = { count: 0, queueMs: 0, processingMs: 0, transmissionMs: 0 };
    for (const { id, queue, processing } of this.balancer.metrics().endpoints) {
      const { ms } = this.#workOf(id);
      sums.count += processing.count;
      sums.queueMs += queue.count * queue.meanMs;
      sums.processingMs += ms;
      sums.transmissionMs += processing.count * processing.meanMs - ms;
    }
    return sums;
  }

  /** Subscribes to instances leaving or rejoining the rotation. */
  onChange(listener: (event: HealthEvent) => void): () => void {
    return this.balancer.onChange(listener);
  }

  /** Stops the health checks and waits for requests in flight. */
  async stop(): Promise<void> {
    this.#repeats.setChecking(false);
    await this.balancer.stop();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  /** Adds the time that a handler reported. @internal */
  recordWork(id: string, ms = 0): void {
    const before = this.#workOf(id);
    this.#work.set(id, { responses: before.responses + 1, ms: before.ms + ms });
  }

  /** Total handler time that an instance has reported. The rest of its latency is transmission. */
  #workOf(id: string): { readonly responses: number; readonly ms: number } {
    return this.#work.get(id) ?? { responses: 0, ms: 0 };
  }

  #registered(): ReadonlyMap<string, Registered> {
    const { endpoints: metrics } = this.balancer.metrics();
    // The balancer's own total includes the instances that have left.
    const all = metrics.reduce((sum, { picks }) => sum + picks, 0);
    const registered = new Map<string, Registered>();
    for (const [at, { endpoint, state }] of this.balancer.endpoints.entries()) {
      const { id, port, priority = 0 } = endpoint;
      const { picks, failures, retries, ejections, latency, queue, processing } = metrics[at]!;
      const { responses, ms } = this.#workOf(id);
      const processingMs = Math.min(processing.meanMs, responses === 0 ? 0 : ms / responses);
      registered.set(id, {
        state,
        port,
        picks,
        share: all === 0 ? 0 : picks / all,
        failures,
        retries,
        ejections,
        ...(priority > 0 && { priority }),
        latency: {
          queueMs: queue.meanMs,
          processingMs,
          transmissionMs: processing.meanMs - processingMs,
          meanMs: latency.meanMs,
          p99Ms: latency.p99Ms,
        },
      });
    }
    return registered;
  }
}

/** The current state and statistics of one service instance. */
export interface ServiceStatus {
  readonly id: string;
  /** The declared name of its service. Set by the standard gateway. */
  readonly service?: string;
  /**
   * Only healthy instances get requests, unless fewer than half are healthy. `unregistered` means
   * that the instance is expected but not in the registry.
   */
  readonly state: EndpointState | "unregistered";
  /** The HTTP port. Absent while the instance is unregistered. */
  readonly port?: number;
  /** Set for a standby, which gets requests when the instances with lower numbers are unhealthy. */
  readonly priority?: number;
  readonly pid: number | undefined;
  readonly restarts: number;
  /** How many of `restarts` an operator requested. Absent if none, or on another machine. */
  readonly requestedRestarts?: number;
  /** True during a requested restart, until it has succeeded or failed. */
  readonly isRestarting?: boolean;
  /** The reason why the process is down, if known. */
  readonly reason?: string;
  /** Number of attempts sent to this instance. The counters continue when it registers again. */
  readonly picks: number;
  /** This instance's fraction of the attempts on the current instances, from 0 to 1. */
  readonly share: number;
  readonly failures: number;
  /** Attempts that were retries of a request that had failed elsewhere. */
  readonly retries: number;
  readonly ejections: number;
  readonly latency: ServiceLatency;
}

/**
 * Latency of an instance's completed attempts. The three phases are means and add up to `meanMs`.
 */
export interface ServiceLatency {
  /** Time in the gateway before the request was sent. */
  readonly queueMs: number;
  /** Time in the service's handler. */
  readonly processingMs: number;
  /** Time on the network in both directions, including buffering. */
  readonly transmissionMs: number;
  readonly meanMs: number;
  readonly p99Ms: number;
}

/** The process of a service instance. Only `id` is known for a process on another machine. */
export type ServiceProcess = Pick<SupervisedProcess, "id"> &
  Partial<Pick<SupervisedProcess, "pid" | "isUp" | "restarts" | "downReason">> &
  RequestedRestarts;

/** Latency totals of all requests since the start. */
export interface LatencySums {
  readonly count: number;
  readonly queueMs: number;
  readonly processingMs: number;
  readonly transmissionMs: number;
}

type Registered = Omit<ServiceStatus, "id" | "pid" | "restarts" | "reason">;

type Counters = Pick<ServiceStatus, "picks" | "failures" | "retries" | "ejections">;

function added(one: Counters, other: Counters): Counters {
  return {
    picks: one.picks + other.picks,
    failures: one.failures + other.failures,
    retries: one.retries + other.retries,
    ejections: one.ejections + other.ejections,
  };
}

const UNREGISTERED: Registered = {
  state: "unregistered",
  picks: 0,
  share: 0,
  failures: 0,
  retries: 0,
  ejections: 0,
  latency: { queueMs: 0, processingMs: 0, transmissionMs: 0, meanMs: 0, p99Ms: 0 },
};

function stateOf(
  process: Partial<ServiceProcess> = {},
): Pick<ServiceStatus, "pid" | "restarts" | "reason"> & RequestedRestarts {
  const { pid, restarts = 0, isUp = true, downReason = "starting" } = process;
  return { pid, restarts, ...requestedRestartsOf(process), ...(!isUp && { reason: downReason }) };
}
