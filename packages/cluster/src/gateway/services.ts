/**
 * Services of a cluster as a gateway uses them: balanced, retried where that is safe, and called over its transport.
 *
 * @packageDocumentation
 */
import {
  createLoadBalancer,
  type Endpoint,
  type EndpointState,
  failureReason,
  type HealthEvent,
  type LoadBalancer,
  type Outcome,
  type Pick as PickedService,
  SUCCESS,
} from "@quorate/load-balancer";
import { createRegistry } from "@quorate/registry";
import type { TcpTransport } from "@quorate/transport/tcp";
import type { ApiAnswer } from "./http/answers.ts";
import { type ApiRequest, askApi, TRANSPORT_PORT } from "./http/api.ts";
import type { ConnectedNodes } from "../nodes/connected-nodes.ts";
import type { SupervisedProcess } from "../supervisor/supervised-process.ts";

export { type ForwardOptions, forwardRoutes } from "./forward-routes.ts";

/** What came of a request. */
export type ServiceOutcome =
  | { readonly kind: "answered"; readonly service: string; readonly answer: ApiAnswer }
  /** No service got it. */
  | { readonly kind: "rejected"; readonly reason: string }
  /** A service may have got it, and has not answered. */
  | { readonly kind: "unknown"; readonly reason: string };

type Answered = ServiceOutcome & { readonly kind: "answered" };

/** What is needed of the gateway's transport. */
export type ServiceTransport = Pick<TcpTransport, "request" | "addPeer" | "removePeer">;

/** A service that died without a request under way is noticed after two checks, one that is back at the first. */
const HEALTH_CHECK = {
  intervalMs: 500,
  timeoutMs: 500,
  unhealthyThreshold: 2,
  healthyThreshold: 1,
};
/** Above what a service itself allows a request (5 s), so that its own answer comes first. */
const ANSWER_TIMEOUT_MS = 7_000;
/** Most requests at all services; more wait in the balancer's queue, and then get 503. */
const MAX_IN_FLIGHT = 1_024;
const PENDING = { max: 1_024, timeoutMs: 1_000 };

const ANSWERED_IN_ERROR: Outcome = { kind: "failure", reason: "status" };
const NOTHING: ApiRequest = { params: {}, query: {}, headers: {} };

/**
 * Services of one kind, which `startRegisteredApi` started: a balancer over all, and the transport to each.
 */
export class BalancedServices implements AsyncDisposable {
  readonly #balancer: LoadBalancer;
  readonly #transport: ServiceTransport;
  /** Those that should be there. */
  readonly processes: readonly ServiceProcess[];
  readonly #work = new Map<string, { answers: number; ms: number }>();

  /**
   * @param endpoints those that there are, or as they come and go
   * @param processes that should be among them: `status` has them also while they are not
   */
  constructor(
    endpoints: readonly Endpoint[] | AsyncIterable<readonly Endpoint[]>,
    transport: ServiceTransport,
    processes: readonly ServiceProcess[] = [],
  ) {
    this.processes = processes;
    this.#transport = transport;
    this.#balancer = createLoadBalancer({
      endpoints,
      healthCheck: { check: (endpoint) => this.#check(endpoint), ...HEALTH_CHECK },
      concurrency: { limit: MAX_IN_FLIGHT },
      pending: PENDING,
    });
    this.#balancer.onChange(({ type, endpoint: { id } }) => {
      if (type !== "removed") return;
      transport.removePeer(id);
      this.#work.delete(id); // the balancer begins anew as well
    });
  }

  /** Those that register under this name, as the nodes of their cluster know it. @param processes as above */
  static registered(
    service: string,
    { coordination, known }: Pick<ConnectedNodes, "coordination" | "known">,
    processes?: readonly ServiceProcess[],
  ): BalancedServices {
    const endpoints = createRegistry(coordination).endpoints(service);
    return new BalancedServices(endpoints, known.transport, processes);
  }

  /** Waits until it is told which services there are, and begins the health checks. */
  start(): Promise<void> {
    return this.#balancer.start();
  }

  /**
   * Sends it to a service; to another one if that fails and it is idempotent, or surely reached
   * nobody, within the balancer's retry budget. Never rejects for what happens to services.
   */
  async forward(route: string, request: ApiRequest, idempotent: boolean): Promise<ServiceOutcome> {
    let mayHaveArrived = false;
    const attempt = async ({ endpoint }: PickedService): Promise<Answered> => {
      const { id } = endpoint;
      try {
        const answer = await this.#ask(endpoint, route, request, ANSWER_TIMEOUT_MS);
        this.#worked(id, answer.workedMs);
        const answered = { kind: "answered", service: id, answer } as const;
        if (isServiceAtFault(answered)) mayHaveArrived = true;
        return answered;
      } catch (error) {
        if (failureReason(error) !== "connect") mayHaveArrived = true;
        throw error;
      }
    };
    try {
      const answered = await this.#balancer.execute(attempt, {
        idempotent,
        classify: outcomeOf,
      });
      // "Not written" holds for this attempt only: the one before may have been.
      if (answered.answer.status !== 503 || !mayHaveArrived) return answered;
      return { kind: "unknown", reason: "one service died, and another one could not look" };
    } catch (error) {
      const reason = (error as Error).message;
      return { kind: mayHaveArrived ? "unknown" : "rejected", reason };
    }
  }

  /** Those that should be there, in their order, and then any others that are registered. */
  status(): ServiceStatus[] {
    const registered = this.#registered();
    const ids = new Set([...this.processes.map(({ id }) => id), ...registered.keys()]);
    return [...ids].map((id) => {
      const process = this.processes.find((each) => each.id === id);
      return { id, ...(registered.get(id) ?? UNREGISTERED), ...stateOf(process) };
    });
  }

  /** Where the time of all requests went since the start. */
  latencySums(): LatencySums {
    const sums = { count: 0, queueMs: 0, processingMs: 0, transmissionMs: 0 };
    for (const { id, queue, processing } of this.#balancer.metrics().endpoints) {
      const { ms } = this.#workOf(id);
      sums.count += processing.count;
      sums.queueMs += queue.count * queue.meanMs;
      sums.processingMs += ms;
      sums.transmissionMs += processing.count * processing.meanMs - ms;
    }
    return sums;
  }

  /** Told of each service that leaves the rotation, or comes back. */
  onChange(listener: (event: HealthEvent) => void): () => void {
    return this.#balancer.onChange(listener);
  }

  /** Waits for what is under way. */
  async stop(): Promise<void> {
    await this.#balancer.stop();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  #worked(id: string, ms = 0): void {
    const before = this.#workOf(id);
    this.#work.set(id, { answers: before.answers + 1, ms: before.ms + ms });
  }

  /** How long this service worked on what it answered, in all: the rest of its latency was on the way. */
  #workOf(id: string): { readonly answers: number; readonly ms: number } {
    return this.#work.get(id) ?? { answers: 0, ms: 0 };
  }

  #registered(): ReadonlyMap<string, Registered> {
    const { picks: all, endpoints: metrics } = this.#balancer.metrics();
    const registered = new Map<string, Registered>();
    for (const [at, { endpoint, state }] of this.#balancer.endpoints.entries()) {
      const { id, port, priority = 0 } = endpoint;
      const { picks, failures, retries, ejections, latency, queue, processing } = metrics[at]!;
      const { answers, ms } = this.#workOf(id);
      const processingMs = Math.min(processing.meanMs, answers === 0 ? 0 : ms / answers);
      registered.set(id, {
        ...{ state, port, picks, share: all === 0 ? 0 : picks / all },
        ...{ failures, retries, ejections, ...(priority > 0 && { priority }) },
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

  async #check(endpoint: Endpoint): Promise<void> {
    const { timeoutMs } = HEALTH_CHECK;
    const { status } = await this.#ask(endpoint, "GET /health/ready", NOTHING, timeoutMs);
    if (status !== 200) throw new Error(`it answered ${status}`);
  }

  #ask(
    { id, host, metadata }: Endpoint,
    route: string,
    request: ApiRequest,
    timeoutMs: number,
  ): Promise<ApiAnswer> {
    // One that is back somewhere else is dialled there.
    this.#transport.addPeer(id, { host, port: Number(metadata?.[TRANSPORT_PORT]) });
    return askApi(this.#transport, id, route, request, timeoutMs);
  }
}

/** 503 and 504 tell of shards without a leader: every service would say the same. */
function isServiceAtFault({ answer: { status } }: Answered): boolean {
  return status >= 500 && status !== 503 && status !== 504;
}

function outcomeOf(answered: Answered): Outcome {
  return isServiceAtFault(answered) ? ANSWERED_IN_ERROR : SUCCESS;
}

/** A service as the balancer sees it at this moment. */
export interface ServiceStatus {
  readonly id: string;
  /**
   * Only a healthy one gets requests, unless fewer than half of them are. `unregistered`: the balancer
   * knows of none of that name.
   */
  readonly state: EndpointState | "unregistered";
  /** Absent of one that is not registered. */
  readonly port?: number;
  /** Of one that stands by: it gets requests when those of lower priorities are not healthy. */
  readonly priority?: number;
  readonly pid: number | undefined;
  readonly restarts: number;
  /** Why its process is down, as far as is known. */
  readonly reason?: string;
  /** Attempts that were sent there; of all services', 0 to 1; 0 when there were none. */
  readonly picks: number;
  readonly share: number;
  readonly failures: number;
  /** Attempts here after the same request had failed elsewhere. */
  readonly retries: number;
  readonly ejections: number;
  readonly latency: ServiceLatency;
}

/** Of all attempts that ended here: the means of the latency's three parts, and of the whole. */
export interface ServiceLatency {
  /** In this process, before it was sent. */
  readonly queueMs: number;
  /** In the service. */
  readonly processingMs: number;
  /** On the way there and back, with all waiting in between. */
  readonly transmissionMs: number;
  readonly meanMs: number;
  readonly p99Ms: number;
}

/** What is known of a service's process: on another machine, only its name. */
export type ServiceProcess = Pick<SupervisedProcess, "id"> &
  Partial<Pick<SupervisedProcess, "pid" | "isUp" | "restarts" | "lastWords">>;

/** Of all requests since the start. */
export interface LatencySums {
  readonly count: number;
  readonly queueMs: number;
  readonly processingMs: number;
  readonly transmissionMs: number;
}

type Registered = Omit<ServiceStatus, "id" | "pid" | "restarts" | "reason">;

const UNREGISTERED: Registered = {
  ...{ state: "unregistered", picks: 0, share: 0, failures: 0, retries: 0, ejections: 0 },
  latency: { queueMs: 0, processingMs: 0, transmissionMs: 0, meanMs: 0, p99Ms: 0 },
};

function stateOf(
  process: Partial<ServiceProcess> = {},
): Pick<ServiceStatus, "pid" | "restarts" | "reason"> {
  const { pid, restarts = 0, isUp = true, lastWords = "it is starting" } = process;
  return isUp ? { pid, restarts } : { pid, restarts, reason: lastWords };
}
