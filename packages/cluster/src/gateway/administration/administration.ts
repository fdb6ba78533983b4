import { type Clock, systemClock } from "@quorate/runtime";
import type { FastifyInstance } from "fastify";
import { Histogram, Registry } from "prom-client";
import { Access, type KnownToken } from "../../nodes/machines/access.ts";
import { Drills } from "../drills.ts";
import { EventLog } from "../event-log.ts";
import type { ClusterHealth, HealthLimits } from "../health-rules.ts";
import { HealthWatch } from "../health-watch.ts";
import type { Log } from "../../supervisor/log.ts";
import { MetricsSnapshot } from "../metrics.ts";
import { type ConnectedNodes, WatchedConfig } from "../../nodes/index.ts";
import { OutageLog } from "../outage-log.ts";
import type { BalancedServices, ServiceProcess } from "../services.ts";
import { SupervisedProcess } from "../../supervisor/supervised-process.ts";
import { backupRoutes } from "./backup-routes.ts";
import { guard, refuseOtherSites } from "./guard.ts";
import type { HealthInWords } from "./health-in-words.ts";
import { drillRoutes, PAGE, type PageOptions, pageRoutes } from "./page-routes.ts";
import { type AdministeredStatus, PageStates } from "./page-state.ts";
import {
  type ChangedNodes,
  changeRoutes,
  lockList,
  type LockStatus,
  statusRoutes,
} from "./routes.ts";
import { Traffic } from "./traffic.ts";
import { type AuditedWrites, WriteAudit } from "./write-audit.ts";

/** A process as the page and the alerts see it; events of one that is supervised here are told at once. */
export type OtherProcess = Pick<SupervisedProcess, "id" | "isUp" | "restarts" | "lastWords"> &
  Partial<Pick<SupervisedProcess, "onEvent">>;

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

/** What a gateway tells of its cluster. All but `nodes` may be left out. */
export interface AdministrationOptions<S extends AdministeredStatus = AdministeredStatus> {
  readonly nodes: AdministeredNodes;
  /** Those that the gateway balances over. */
  readonly services?: Pick<BalancedServices, "status" | "latencySums" | "processes">;
  /** All processes beside nodes and services. */
  readonly others?: readonly OtherProcess[];
  /** Where the program has more to say than nodes and services have. */
  readonly status?: () => Promise<S>;
  /** Adds numbers of the program's own to `GET /metrics`. */
  readonly metrics?: (snapshot: MetricsSnapshot, status: S) => void;
  /** What clients write. With `isThere`, what was acknowledged around a failure is looked for after it. */
  readonly writes?: Pick<AuditedWrites, "name"> & Partial<AuditedWrites>;
  /** What the page says first, unless something is worse. */
  readonly notice?: () => HealthInWords | undefined;
  readonly page?: PageOptions;
  /** Whether the page has buttons that kill, pause and cut off the processes that are supervised here. */
  readonly isDemo?: boolean;
  /** Who may do what; without any, whoever reaches the gateway may do everything. */
  readonly tokens?: readonly KnownToken[];
  readonly alerts?: HealthLimits & { readonly webhook?: string };
  readonly log?: Log;
}

const DURATION = {
  name: "quorate_http_request_duration_seconds",
  help: "Time from a request to the end of its answer",
  labelNames: ["method", "route", "status"],
  buckets: [0.001, 0.002, 0.005, 0.01, 0.02, 0.05, 0.1, 0.2, 0.5, 1, 2, 5],
};

/** What a gateway tells and changes of its cluster. The routes are there at once; the caller makes the server listen. */
export class Administration<S extends AdministeredStatus = AdministeredStatus> {
  readonly events: EventLog;
  readonly traffic: Traffic;
  /** As they were read last. */
  readonly config: WatchedConfig;
  readonly locks: () => Promise<readonly LockStatus[]>;
  readonly #options: AdministrationOptions<S>;
  readonly #status: () => Promise<S>;
  readonly #outages: OutageLog;
  readonly #alerts: HealthWatch;
  readonly #drills: Drills | undefined;
  readonly #audit: WriteAudit | undefined;

  /** @param gateway of `createProblemServer` */
  constructor(
    gateway: FastifyInstance,
    options: AdministrationOptions<S>,
    clock: Clock = systemClock,
  ) {
    const { nodes, services, tokens = [], log, isDemo = false } = options;
    this.#options = options;
    this.#status = options.status ?? (() => this.#plainStatus() as Promise<S>);
    this.events = new EventLog(clock);
    this.traffic = new Traffic(clock, services && (() => services.latencySums()));
    this.config = new WatchedConfig(nodes.config, clock);
    this.locks = lockList(nodes.coordination);
    this.#outages = new OutageLog(this.events, clock);
    this.#drills = isDemo ? new Drills(() => this.#supervised(), this.#outages) : undefined;
    const { name: writes = "writes", isThere } = options.writes ?? {};
    if (isThere) this.#audit = new WriteAudit({ name: writes, isThere }, this.events, clock);
    const { webhook, ...limits } = options.alerts ?? {};
    this.#alerts = new HealthWatch(
      {
        look: () => this.#health(),
        ...{ limits, events: this.events },
        ...(log && { log }),
        ...(webhook !== undefined && { webhook }),
      },
      clock,
    );
    this.events.onEvent(({ level, text }) => log?.[level === "warning" ? "warn" : level](text));
    this.#watch();

    if (tokens.length > 0) guard(gateway, new Access(tokens), log);
    else refuseOtherSites(gateway);
    const told = { locks: this.locks, alerts: this.#alerts, events: this.events };
    statusRoutes(gateway, { status: this.#status, needsServices: services !== undefined, ...told });
    changeRoutes(gateway, nodes, this.config);
    if (nodes.stores) backupRoutes(gateway, nodes.stores, nodes.backup);
    this.#count(gateway);
    const states = new PageStates({
      ...{ status: this.#status, locks: this.locks, config: this.config, events: this.events },
      ...{ own: options.page?.state ?? (async () => ({})), writes, clock },
      notice: options.notice ?? (() => undefined),
      alerts: () => this.#alerts.firing,
      outages: () => this.#outages.outages,
      traffic: this.traffic,
      drills: this.#drills,
      processes: () => this.#processes(),
    });
    pageRoutes(gateway, states, options.page);
    if (this.#drills) drillRoutes(gateway, this.#drills);
  }

  /** Begins to look: at settings, alerts and traffic. Resolves when the settings were read once, or could not be. */
  async start(): Promise<void> {
    this.traffic.start();
    if (this.#drills) this.#outages.onOutage(() => void this.#audit?.look());
    this.#alerts.start();
    await this.config.start();
  }

  /** Before the processes are ended: from then on, nobody is told that they end. */
  async stop(): Promise<void> {
    this.#outages.stop();
    this.#audit?.stop();
    this.traffic.stop();
    // Whoever waits for a change of members is answered then.
    const { members } = this.#options.nodes;
    await Promise.all([this.config.stop(), this.#alerts.stop(), members.stop()]);
  }

  async #plainStatus(): Promise<AdministeredStatus> {
    const { nodes, services } = this.#options;
    return { ...(await nodes.status()), services: services?.status() ?? [] };
  }

  /** All that are known at the moment: nodes come and go. */
  #processes(): readonly (OtherProcess | ServiceProcess)[] {
    const { nodes, services, others = [] } = this.#options;
    return [...nodes.processes.processes, ...(services?.processes ?? []), ...others];
  }

  #supervised(): readonly SupervisedProcess[] {
    return this.#processes().filter((process) => process instanceof SupervisedProcess);
  }

  /** What the alerts' rules look at. */
  async #health(): Promise<ClusterHealth> {
    this.#watch();
    const { nodes, others = [] } = this.#options;
    const [status, disks] = await Promise.all([this.#status(), nodes.processes.disks()]);
    const { shards, services } = status;
    const replicas = status.nodes.flatMap(({ id: node, report }) =>
      (report?.shards ?? []).map(({ name: group, log }) => {
        const { commitIndex = 0 } = shards.find(({ name }) => name === group) ?? {};
        return { node, group, behind: commitIndex - log.appliedIndex };
      }),
    );
    const processes = [
      ...status.nodes.map((node) => ({ ...node, isUp: node.state === "up" })),
      ...services.map((service) => ({ ...service, isUp: service.state !== "unregistered" })),
      ...others.map(({ id, isUp, restarts, lastWords: reason }) => ({
        ...{ id, isUp, restarts, reason },
      })),
    ];
    return { groups: shards, replicas, processes, disks, requests: this.traffic.totals };
  }

  /** Has those heard that are new. */
  #watch(): void {
    for (const process of this.#processes()) this.#outages.watch(process);
  }

  /** Counts what the gateway answers, and `GET /metrics` tells it, with what the nodes say of themselves. */
  #count(gateway: FastifyInstance): void {
    const registry = new Registry();
    const duration = new Histogram({ ...DURATION, registers: [registry] });
    gateway.addHook("onResponse", (request, reply, done) => {
      done();
      const { method, routeOptions } = request;
      const { elapsedTime: ms, statusCode: status } = reply;
      // The pattern, not the path, or the labels would be without number.
      const { url: route = "unknown" } = routeOptions;
      duration.observe({ method, route, status }, ms / 1_000);
      if (route.startsWith(PAGE)) return;
      this.traffic.record(ms, status);
      const location = status === 201 ? reply.getHeader("location") : undefined;
      if (typeof location === "string") this.#audit?.acknowledged(location);
    });
    gateway.get("/metrics", async (_request, reply) => {
      const status = await this.#status();
      // Anew for each answer: no series outlives its node, no two answers mix.
      const snapshot = new MetricsSnapshot();
      for (const node of status.nodes) snapshot.node(node);
      for (const service of status.services) snapshot.service(service);
      this.#options.metrics?.(snapshot, status);
      void reply.type(registry.contentType);
      return `${await registry.metrics()}\n${await snapshot.text()}`;
    });
  }
}
