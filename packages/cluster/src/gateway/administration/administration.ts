import { type Clock, systemClock } from "@quorate/runtime";
import { is, type OptionRules, required, secret } from "@quorate/runtime/options/internal";
import type { FastifyInstance } from "fastify";
import { validate } from "../../cluster-error.ts";
import { Access, type KnownToken, type Role } from "../../nodes/machines/access.ts";
import {
  type BackgroundStatus,
  requestedRestartsOf,
  type ServiceInstance,
} from "../core/availability.ts";
import { diagnose, subjectsOf } from "../core/diagnosis.ts";
import { Drills } from "../drills.ts";
import { EventLog } from "../event-log.ts";
import { type ClusterHealth, HEALTH_LIMIT_RULES, type HealthLimits } from "../health-rules.ts";
import { HealthWatch } from "../health-watch.ts";
import type { Log } from "../../supervisor/log.ts";
import { MetricsSnapshot } from "../metrics.ts";
import type { ConnectedNodes } from "../../nodes/connected-nodes.ts";
import { WatchedConfig } from "../../nodes/shared-config.ts";
import { OutageLog } from "../outage-log.ts";
import type { ServiceBalancer, ServiceProcess } from "../service-balancer.ts";
import { SupervisedProcess } from "../../supervisor/supervised-process.ts";
import { ADMIN_PATH } from "../http/service-protocol.ts";
import { excludeFromTraces, isApplicationRequest } from "../http/request-tracing.ts";
import { backupRoutes } from "./backup-routes.ts";
import { guard } from "./guard.ts";
import { sampleOf } from "./health-sample.ts";
import { type HealthSummary, isRejoining } from "./health-summary.ts";
import { drillRoutes, PAGE_RULES, type PageOptions, pageRoutes } from "./page-routes.ts";
import { PageStates } from "./page-state.ts";
import type { AdministeredStatus } from "./status.ts";
import { limitRate, RATE_LIMIT_RULES, type RateLimitOptions } from "./rate-limit.ts";
import { RequestDurations } from "./request-durations.ts";
import { needs, ROUTE_ROLES_RULE } from "./route-roles.ts";
import {
  type ChangedNodes,
  changeRoutes,
  lockList,
  type LockStatus,
  statusRoutes,
} from "./routes.ts";
import { Traffic } from "./traffic.ts";
import { type AuditedWrites, WriteAudit } from "./write-audit.ts";

/** A process as the dashboard and alerts see it. With `onEvent`, failures show immediately. */
export type OtherProcess = Pick<SupervisedProcess, "id" | "isUp" | "restarts" | "downReason"> &
  Partial<Pick<SupervisedProcess, "onEvent" | "requestedRestarts" | "isRestarting">>;

/** The nodes: `ClusterNodes`, or `RemoteCluster` on several machines. */
export interface AdministeredNodes
  extends
    ChangedNodes,
    Pick<ConnectedNodes, "status" | "coordination">,
    Partial<Pick<ConnectedNodes, "stores" | "backup">> {
  readonly processes: {
    readonly processes: readonly OtherProcess[];
    disks(): Promise<NonNullable<ClusterHealth["disks"]>>;
  };
}

type Instance = ServiceInstance & { readonly id: string };

/** Options for `Administration`. Only `nodes` is required. */
export interface AdministrationOptions<S extends AdministeredStatus = AdministeredStatus> {
  readonly nodes: AdministeredNodes;
  /** The services that the gateway balances over. */
  readonly services?: Pick<ServiceBalancer, "status" | "latencySums" | "processes">;
  /** Processes that are neither nodes nor services. */
  readonly others?: readonly OtherProcess[];
  /**
   * Replaces the response of `GET /status`, so that an application can add fields. The gateway adds
   * `backgroundProcesses` and `unavailableServices` to it.
   */
  readonly status?: () => Promise<S>;
  /** Adds the application's metrics to `GET /metrics`. */
  readonly metrics?: (snapshot: MetricsSnapshot, status: S) => void;
  /**
   * Names what clients write. With `exists`, a demo reads back the writes that were acknowledged
   * around a failure.
   */
  readonly writes?: Pick<AuditedWrites, "name"> & Partial<AuditedWrites>;
  /** Returns a headline for the dashboard, which is shown unless there is an outage. */
  readonly notice?: () => HealthSummary | undefined;
  readonly page?: PageOptions;
  /** Adds dashboard buttons that kill, pause and cut off locally supervised processes. */
  readonly isDemo?: boolean;
  /**
   * API tokens and their roles. Without any, the application's routes need no token, and the admin
   * routes accept only `localToken`.
   */
  readonly tokens?: readonly KnownToken[];
  /** The admin token that `up` creates. Unlike `tokens`, it leaves the application's routes open. */
  readonly localToken?: KnownToken;
  /**
   * The roles that routes of a route table need, such as `{ "DELETE /keys/:id": "admin" }`. A GET
   * route's role also applies to HEAD.
   *
   * @default `read` for GET, HEAD and OPTIONS, and `write` for other methods
   */
  readonly routeRoles?: Readonly<Record<string, Role>> | undefined;
  /** Limits the request rate of each client. @default no limit */
  readonly rateLimit?: RateLimitOptions | undefined;
  /** Alert thresholds, and a URL that alerts are posted to. */
  readonly alerts?: HealthLimits & { readonly webhook?: string };
  /** Receives all events, and a line for each admin request. */
  readonly log?: Log;
  /** Puts all routes under `/_cluster`, to leave the others to a service. @internal */
  readonly isPrefixed?: boolean;
  /** Whether an instance has been asked to restart, wherever it runs. @internal */
  readonly isRestarting?: (id: string) => boolean;
}

const RULES: OptionRules<AdministrationOptions<never>> = {
  nodes: required(is.object("ClusterNodes or a RemoteCluster")),
  services: is.object(),
  others: is.arrayOf(is.object()),
  status: is.function,
  metrics: is.function,
  writes: is.options<Partial<AuditedWrites>>({ name: is.string, exists: is.function }),
  notice: is.function,
  page: is.options(PAGE_RULES),
  isDemo: is.boolean,
  tokens: secret(is.arrayOf(is.object("a KnownToken"))),
  localToken: secret(is.object("a KnownToken")),
  routeRoles: ROUTE_ROLES_RULE,
  rateLimit: is.options(RATE_LIMIT_RULES),
  alerts: is.options({ ...HEALTH_LIMIT_RULES, webhook: secret(is.string) }),
  log: is.object("a Log"),
  isPrefixed: is.boolean,
  isRestarting: is.function,
};

/**
 * Adds the status, metrics, admin and dashboard routes to a gateway. The constructor adds the
 * routes, and the caller makes the server listen.
 */
export class Administration<S extends AdministeredStatus = AdministeredStatus> {
  readonly events: EventLog;
  readonly traffic: Traffic;
  /** The shared settings, as last read. */
  readonly config: WatchedConfig;
  readonly locks: () => Promise<readonly LockStatus[]>;
  readonly #options: AdministrationOptions<S>;
  readonly #status: () => Promise<S>;
  readonly #outages: OutageLog;
  readonly #alerts: HealthWatch;
  readonly #drills: Drills | undefined;
  readonly #audit: WriteAudit | undefined;
  #startedMs: number | undefined;
  readonly #clock: Clock;

  /**
   * @param gateway A server from `createProblemServer`.
   * @throws {ClusterError} `invalid-option`
   */
  constructor(
    gateway: FastifyInstance,
    options: AdministrationOptions<S>,
    clock: Clock = systemClock,
  ) {
    validate.options<AdministrationOptions<S>>("Administration", options, RULES);
    const {
      nodes,
      services,
      tokens = [],
      routeRoles = {},
      rateLimit,
      log,
      isDemo = false,
    } = options;
    this.#options = options;
    this.#clock = clock;
    const { status = () => this.#defaultStatus() as Promise<S>, isRestarting } = options;
    this.#status = async () => {
      const current = this.#withDrills(await status());
      // An application's own status may have no services.
      if (!isRestarting || !current.services) return current;
      return { ...current, services: current.services.map((each) => this.#withRestart(each)) };
    };
    this.events = new EventLog(clock);
    this.traffic = new Traffic(clock, services && (() => services.latencySums()));
    this.config = new WatchedConfig(nodes.config, clock);
    this.locks = lockList(nodes.coordination);
    this.#outages = new OutageLog(this.events, clock);
    this.#drills = isDemo ? new Drills(() => this.#supervised(), this.#outages) : undefined;
    const { name: writes = "writes", exists } = options.writes ?? {};
    if (exists) this.#audit = new WriteAudit({ name: writes, exists }, this.events, clock);
    const { webhook, ...limits } = options.alerts ?? {};
    this.#alerts = new HealthWatch(
      {
        look: () => this.#health(),
        limits,
        events: this.events,
        ...(log && { log }),
        ...(webhook !== undefined && { webhook }),
      },
      clock,
    );
    this.events.onEvent(({ level, text }) => log?.[level === "warning" ? "warn" : level](text));
    this.#watchProcesses();

    const access = new Access(options.localToken ? [...tokens, options.localToken] : tokens);
    if (rateLimit) limitRate(gateway, rateLimit, access);
    guard(gateway, access, { log, routeRoles, isOpen: tokens.length === 0 });
    const states = new PageStates({
      status: this.#status,
      locks: this.locks,
      config: this.config,
      events: this.events,
      own: options.page?.state ?? (async () => ({})),
      writes,
      clock,
      notice: options.notice ?? (() => undefined),
      alerts: () => this.#alerts.firing,
      startedMs: () => this.#startedMs,
      outages: () => this.#outages.outages,
      traffic: this.traffic,
      drills: this.#drills,
      processes: () => this.#processes(),
      backgroundProcesses: () => this.#backgroundProcesses(),
    });
    const durations = this.#recordResponses(gateway);
    const routes = async (scope: FastifyInstance): Promise<void> => {
      excludeFromTraces(scope);
      statusRoutes(scope, {
        status: this.#status,
        backgroundProcesses: () => this.#backgroundProcesses(),
        needsServices: services !== undefined,
        locks: this.locks,
        alerts: this.#alerts,
        events: this.events,
      });
      changeRoutes(scope, nodes, this.config);
      if (nodes.stores && nodes.backup) backupRoutes(scope, nodes.stores, nodes.backup);
      this.#addMetrics(scope, durations);
      pageRoutes(scope, states, options.page);
      if (this.#drills) drillRoutes(scope, this.#drills);
    };
    void gateway.register(routes, { prefix: options.isPrefixed ? ADMIN_PATH : "" });
  }

  /**
   * Starts monitoring settings, alerts and traffic. Resolves after the first attempt to read the
   * settings.
   */
  async start(): Promise<void> {
    this.#startedMs = this.#clock.now();
    this.traffic.start();
    if (this.#drills) this.#outages.onOutage(() => void this.#audit?.run());
    this.#alerts.start();
    await this.config.start();
  }

  /**
   * Stops monitoring. Call it before stopping the processes, so their exits are not reported as
   * outages.
   */
  async stop(): Promise<void> {
    this.#outages.stop();
    this.#audit?.stop();
    this.traffic.stop();
    // Stopping `members` completes requests that are waiting for a membership change.
    const { members } = this.#options.nodes;
    await Promise.all([this.config.stop(), this.#alerts.stop(), members.stop()]);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  async #defaultStatus(): Promise<AdministeredStatus> {
    const { nodes, services } = this.#options;
    return { ...(await nodes.status()), services: services?.status() ?? [] };
  }

  /** Returns the current processes. Nodes can be added and removed at any time. */
  #processes(): readonly (OtherProcess | ServiceProcess)[] {
    const { nodes, services, others = [] } = this.#options;
    return [...nodes.processes.processes, ...(services?.processes ?? []), ...others];
  }

  #backgroundProcesses(): readonly BackgroundStatus[] {
    const { others = [] } = this.#options;
    return others.map((process) => {
      const { id, isUp, restarts, downReason: reason = "its process is starting" } = process;
      const known = { id, restarts, ...requestedRestartsOf(process) };
      return this.#withRestart(
        isUp ? { ...known, state: "up" } : { ...known, state: "down", reason },
      );
    });
  }

  /** A node that a drill has silenced is down for that reason, whatever its connection reports. */
  #withDrills(status: S): S {
    const drills = this.#drills;
    if (!drills) return status;
    const recent = { outages: this.#outages.outages, nowMs: this.#clock.now() };
    const nodes = status.nodes.map((node) => {
      if (node.state === "up") return node;
      const faults = drills.faultsOf(node.id);
      if (faults.length > 0) return { ...node, reason: `it is ${faults.join(" and ")}` };
      return isRejoining(node.id, recent) ? { ...node, reason: "it is rejoining" } : node;
    });
    return { ...status, nodes };
  }

  #withRestart<const T extends Instance>(status: T): T {
    return this.#options.isRestarting?.(status.id) ? { ...status, isRestarting: true } : status;
  }

  #supervised(): readonly SupervisedProcess[] {
    return this.#processes().filter((process) => process instanceof SupervisedProcess);
  }

  /** Collects the sample that the alert rules evaluate. */
  async #health(): Promise<ClusterHealth> {
    this.#watchProcesses();
    const { nodes } = this.#options;
    const [status, disks] = await Promise.all([this.#status(), nodes.processes.disks()]);
    const sample = sampleOf({ ...status, backgroundProcesses: this.#backgroundProcesses() });
    return { ...sample, disks, requests: this.traffic.totals };
  }

  /** Subscribes to the events of processes that were added since the last call. */
  #watchProcesses(): void {
    for (const process of this.#processes()) this.#outages.watch(process);
  }

  /** Records every response, and returns the histogram of their durations. */
  #recordResponses(gateway: FastifyInstance): RequestDurations {
    const durations = new RequestDurations();
    gateway.addHook("onResponse", (request, reply, done) => {
      done();
      const { method, routeOptions } = request;
      const { elapsedTime: ms, statusCode: status } = reply;
      // Label by route pattern, because paths would create an unbounded number of series.
      const { url: route = "unknown" } = routeOptions;
      durations.record(method, route, status, ms);
      if (!isApplicationRequest(request)) return;
      this.traffic.record(ms, status >= 500 && !this.traffic.isIntended(reply));
      const location = status === 201 ? reply.getHeader("location") : undefined;
      if (typeof location === "string") this.#audit?.acknowledged(location);
    });
    return durations;
  }

  #addMetrics(gateway: FastifyInstance, durations: RequestDurations): void {
    gateway.get("/metrics", needs("read"), async (_request, reply) => {
      const status = await this.#status();
      // A new snapshot per request drops removed nodes and keeps concurrent scrapes apart.
      const snapshot = new MetricsSnapshot();
      const diagnosis = diagnose(status);
      const hasMajority = Number(subjectsOf(diagnosis, "no-majority").length === 0);
      snapshot.gauges("quorate", {}, { hasMajority });
      for (const node of diagnosis.nodes) snapshot.node(node);
      for (const service of status.services) snapshot.service(service);
      for (const process of this.#backgroundProcesses()) snapshot.backgroundProcess(process);
      this.#options.metrics?.(snapshot, status);
      void reply.type("text/plain; version=0.0.4; charset=utf-8");
      return durations.text() + (await snapshot.text());
    });
  }
}
