import { type Clock, pause } from "@quorate/runtime";
import type { Alert } from "../core/alert-rules.ts";
import type { BackgroundStatus } from "../core/availability.ts";
import type { Outage } from "../core/outages.ts";
import type { Drills, Fault } from "../drills.ts";
import type { ClusterEvent } from "../event-log.ts";
import type { NodeStatus } from "../../nodes/node-status.ts";
import { partsOf, type PartStatus } from "../part-status.ts";
import type { ServiceProcess, ServiceStatus } from "../service-balancer.ts";
import { currentAlerts, type HealthSummary, summarizeHealth } from "./health-summary.ts";
import type { LockStatus } from "./routes.ts";
import type { AdministeredStatus } from "./status.ts";
import type { TrafficPoint } from "./traffic.ts";

/** The dashboard's data. `events` and `traffic` hold only entries that the page has not seen. */
export interface PageState {
  /** The gateway's time, in ISO 8601 and UTC. */
  readonly time: string;
  readonly health: HealthSummary;
  /** Events since the latest outage started, oldest first. Empty from two minutes after it ends. */
  readonly story: readonly ClusterEvent[];
  readonly nodes: readonly NodeView[];
  readonly shards: readonly { readonly name: string; readonly term: number }[];
  /** The parts that are not shards. */
  readonly nodeParts?: readonly PartStatus[];
  readonly services: readonly ServiceView[];
  /** Absent while the coordination store is unavailable. */
  readonly locks?: readonly LockStatus[];
  /** The shared settings. Absent until they have been read. */
  readonly config?: unknown;
  readonly alerts: readonly { readonly text: string; readonly since: string }[];
  readonly events: readonly ClusterEvent[];
  readonly traffic: readonly TrafficPoint[];
  /** Whether the page shows buttons for drills. */
  readonly isDemo: boolean;
  /** Processes that are neither nodes nor services. */
  readonly others: readonly ProcessView[];
}

export interface ProcessView {
  readonly id: string;
  /** "up", "starting", or a description of the problem. */
  readonly state: string;
  /** The injected faults that have not been undone. Absent without drills. */
  readonly faults?: readonly Fault[];
}

export interface NodeView extends ProcessView {
  readonly restarts: number;
  /** Replicas by shard name; empty while the node is down. `behind` counts unapplied entries. */
  readonly replicas: Readonly<Record<string, { readonly role: string; readonly behind: number }>>;
}

export type ServiceView = ProcessView &
  Pick<ServiceStatus, "picks" | "failures" | "retries" | "restarts" | "latency" | "priority">;

/** The sources of the dashboard's state. */
export interface StateSources {
  readonly status: () => Promise<AdministeredStatus>;
  readonly locks: () => Promise<readonly LockStatus[]>;
  /** Returns the data for custom panels. */
  readonly own: () => Promise<object>;
  readonly config: { readonly current: unknown };
  /** Same as in `HealthContext`. */
  readonly writes: string;
  readonly notice: () => HealthSummary | undefined;
  readonly alerts: () => readonly Alert[];
  /** When the gateway completed its start, on `clock`. Returns undefined until then. */
  readonly startedMs: () => number | undefined;
  readonly events: { after(id?: number): readonly ClusterEvent[] };
  readonly outages: () => readonly Outage[];
  readonly traffic: { after(seconds: number): readonly TrafficPoint[] };
  /** Absent unless drills are enabled. */
  readonly drills?: Pick<Drills, "faultsOf"> | undefined;
  readonly processes: () => readonly ServiceProcess[];
  readonly backgroundProcesses?: () => readonly BackgroundStatus[];
  readonly clock: Clock;
}

/** Maximum wait for a slow source. After it, the source's previous value is used. */
const MAX_WAIT_MS = 600;
/** An outage stays on the dashboard for this long after it ends. */
const STORY_MS = 120_000;
/** Maximum number of events shown next to the health summary. */
const MAX_STORY = 8;
/** Processes may come up this long after the gateway. Then the `down` alert fires. */
const START_MS = 15_000;

/** Builds the dashboard's state. Concurrent viewers share one call to each source. */
export class PageStates {
  readonly #sources: StateSources;
  readonly #status: Latest<AdministeredStatus>;
  readonly #locks: Latest<readonly LockStatus[]>;
  readonly #own: Latest<object>;
  #hasBeenHealthy = false;

  constructor(sources: StateSources) {
    const { status, locks, own, clock } = sources;
    this.#sources = sources;
    this.#status = new Latest(status, clock);
    this.#locks = new Latest(locks, clock);
    this.#own = new Latest(own, clock);
  }

  /**
   * @param seen The id of the last event and the time of the last traffic point that the page has.
   */
  async current(seen: { readonly event: number; readonly second: number }): Promise<PageState> {
    const { config, writes, notice, alerts, events, traffic, drills, processes, clock } =
      this.#sources;
    const [status, locks, own] = await Promise.all([
      this.#status.get(),
      this.#locks.get(),
      this.#own.get(),
    ]);
    const { nodes = [], shards = [], services = [] } = status ?? {};
    // Event ids restart with the gateway, so a page that was open before needs all events.
    const isFromEarlierRun = seen.event > (events.after().at(-1)?.id ?? 0);
    const firing = alerts();
    const { outages, story } = this.#recent();
    const known = new Set([...nodes, ...services].map(({ id }) => id));
    const others = processes().filter(({ id }) => !known.has(id));
    const backgroundProcesses = this.#sources.backgroundProcesses?.() ?? [];
    const observed = { ...status, nodes, shards, services, backgroundProcesses };
    const nowMs = clock.now();
    const isStarting =
      !this.#hasBeenHealthy &&
      outages.length + firing.length === 0 &&
      nowMs - (this.#sources.startedMs() ?? nowMs) < START_MS;
    const context = { outages, writes, own: notice(), alerts: firing, nowMs, isStarting };
    const health = summarizeHealth(observed, context);
    this.#hasBeenHealthy ||= health.level === "good";
    const view = <P extends ProcessView>(process: P): P => ({
      ...process,
      ...(isStarting && !/^(up|healthy)$/.test(process.state) && { state: "starting" }),
      ...(drills && { faults: drills.faultsOf(process.id) }),
    });
    return {
      ...own,
      time: new Date(clock.wallTime()).toISOString(),
      health,
      story,
      nodes: nodes.map((node) => view(nodeView(node, shards))),
      shards: shards.map(({ name, term }) => ({ name, term })),
      nodeParts: partsOf(nodes),
      services: services.map(view),
      others: others.map(({ id, isUp = true, downReason = "starting" }) => {
        const { isRestarting } = backgroundProcesses.find((each) => each.id === id) ?? {};
        const problem = isRestarting ? "restarting" : downReason;
        return view({ id, state: isUp ? "up" : problem });
      }),
      ...(locks && { locks }),
      ...(config.current !== undefined && { config: config.current }),
      alerts: currentAlerts(observed, context),
      events: events.after(isFromEarlierRun ? 0 : seen.event),
      traffic: traffic.after(seen.second),
      isDemo: drills !== undefined,
    };
  }

  /** Returns recent outages, and the events since the oldest ongoing one or else the latest one. */
  #recent(): { readonly outages: readonly Outage[]; readonly story: readonly ClusterEvent[] } {
    const { outages, events, processes, clock } = this.#sources;
    const present = new Set(processes().map(({ id }) => id));
    const nowMs = clock.now();
    const recent = outages().filter(({ id, sinceMs, backAfterMs }) =>
      // A process that was removed from the cluster is not expected to return.
      backAfterMs === undefined ? present.has(id) : nowMs - sinceMs - backAfterMs < STORY_MS,
    );
    const first = recent.find(({ backAfterMs }) => backAfterMs === undefined) ?? recent.at(-1);
    if (!first) return { outages: [], story: [] };
    const since = new Date(clock.wallTime() - (nowMs - first.sinceMs) - 1).toISOString();
    const story = events.after().filter(({ time }) => time >= since);
    // Always keep the event that started the outage.
    const shown = story.length > MAX_STORY ? [story[0]!, ...story.slice(1 - MAX_STORY)] : story;
    return { outages: recent, story: shown };
  }
}

function nodeView(
  { id, state, reason = state, restarts, report }: NodeStatus,
  shards: AdministeredStatus["shards"],
): NodeView {
  const committed = new Map(shards.map(({ name, commitIndex }) => [name, commitIndex]));
  const replicas = report?.shards.map(({ name, log: { role, appliedIndex } }) => {
    const behind = Math.max(0, (committed.get(name) ?? 0) - appliedIndex);
    return [name, { role, behind }] as const;
  });
  return {
    id,
    state: report ? state : reason,
    restarts,
    replicas: Object.fromEntries(replicas ?? []),
  };
}

/** Caches the latest result of a slow query. */
class Latest<T> {
  readonly #query: () => Promise<T>;
  readonly #clock: Clock;
  #result: T | undefined;
  #pending: Promise<void> | undefined;

  constructor(query: () => Promise<T>, clock: Clock) {
    this.#query = query;
    this.#clock = clock;
  }

  /** Returns `undefined` if no query has finished yet, or the last one failed. */
  async get(): Promise<T | undefined> {
    this.#pending ??= this.#query()
      .then(
        (result) => void (this.#result = result),
        () => void (this.#result = undefined),
      )
      .finally(() => (this.#pending = undefined));
    await pause(this.#clock, MAX_WAIT_MS, [], this.#pending);
    return this.#result;
  }
}
