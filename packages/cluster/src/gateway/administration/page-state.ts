import { type Clock, pause } from "@quorate/runtime";
import type { Outage } from "../core/outages.ts";
import type { Drills } from "../drills.ts";
import type { ClusterEvent } from "../event-log.ts";
import type { ClusterStatus, NodeStatus } from "../../nodes/index.ts";
import type { ServiceProcess, ServiceStatus } from "../services.ts";
import { type HealthInWords, healthInWords } from "./health-in-words.ts";
import type { LockStatus } from "./routes.ts";
import type { TrafficPoint } from "./traffic.ts";

/** What `GET /status` answers at least. */
export interface AdministeredStatus extends Omit<ClusterStatus, "shards" | "nodes"> {
  readonly nodes: readonly NodeStatus[];
  readonly shards: readonly Omit<ClusterStatus["shards"][number], "state">[];
  /** Those that the gateway balances over. */
  readonly services: readonly ServiceStatus[];
}

/** What any page about a cluster shows; of events and seconds, those that it has not seen. */
export interface PageState {
  /** Of the gateway: ISO 8601, UTC. */
  readonly time: string;
  readonly health: HealthInWords;
  /** What happened since the last failure began, the oldest first; empty when that is long over. */
  readonly story: readonly ClusterEvent[];
  readonly nodes: readonly NodeView[];
  readonly shards: readonly { readonly name: string; readonly term: number }[];
  readonly services: readonly ServiceView[];
  /** Absent while their store does not answer. */
  readonly locks?: readonly LockStatus[];
  /** The settings that all share; absent before they were read once. */
  readonly config?: unknown;
  readonly alerts: readonly { readonly text: string; readonly since: string }[];
  readonly events: readonly ClusterEvent[];
  readonly traffic: readonly TrafficPoint[];
  /** Whether there are buttons for faults. */
  readonly isDemo: boolean;
  /** Processes that have no table of their own. */
  readonly others: readonly ProcessView[];
}

export interface ProcessView {
  readonly id: string;
  /** "up", or what is wrong. */
  readonly state: string;
  readonly drill?: "paused" | "cut off";
}

export interface NodeView extends ProcessView {
  readonly restarts: number;
  /** Its replicas, by the shards' names; none while it does not answer. `behind`: entries not applied yet. */
  readonly replicas: Readonly<Record<string, { readonly role: string; readonly behind: number }>>;
}

export type ServiceView = ProcessView &
  Pick<ServiceStatus, "picks" | "failures" | "retries" | "restarts" | "latency" | "priority">;

/** Whom the state is asked of. */
export interface StateSources {
  readonly status: () => Promise<AdministeredStatus>;
  readonly locks: () => Promise<readonly LockStatus[]>;
  /** What the program's own panels show. */
  readonly own: () => Promise<object>;
  readonly config: { readonly seen: unknown };
  /** As of `HealthContext`. */
  readonly writes: string;
  readonly notice: () => HealthInWords | undefined;
  readonly alerts: () => readonly { readonly text: string; readonly since: string }[];
  readonly events: { after(id?: number): readonly ClusterEvent[] };
  readonly outages: () => readonly Outage[];
  readonly traffic: { after(seconds: number): readonly TrafficPoint[] };
  /** Absent where processes are not to be harmed. */
  readonly drills?: Pick<Drills, "stateOf"> | undefined;
  readonly processes: () => readonly ServiceProcess[];
  readonly clock: Clock;
}

/** Whoever looks waits for so long for what takes longer, and gets what was known before. */
const PATIENCE_MS = 600;
/** A failure is told of for so long after it is over. */
const STORY_MS = 120_000;
/** Of what happened since; the list of events has all. */
const MAX_STORY = 8;

/** Puts together what the page shows; however many look, each question is asked once at a time. */
export class PageStates {
  readonly #sources: StateSources;
  readonly #status: Latest<AdministeredStatus>;
  readonly #locks: Latest<readonly LockStatus[]>;
  readonly #own: Latest<object>;

  constructor(sources: StateSources) {
    const { status, locks, own, clock } = sources;
    this.#sources = sources;
    this.#status = new Latest(status, clock);
    this.#locks = new Latest(locks, clock);
    this.#own = new Latest(own, clock);
  }

  /** @param seen the last event and the last second that the page knows */
  async look(seen: { readonly event: number; readonly second: number }): Promise<PageState> {
    const { config, writes, notice, alerts, events, traffic, drills, processes, clock } =
      this.#sources;
    const [status, locks, own] = await Promise.all([
      this.#status.get(),
      this.#locks.get(),
      this.#own.get(),
    ]);
    const { nodes = [], shards = [], services = [] } = status ?? {};
    const drillOf = (id: string): Pick<ProcessView, "drill"> => {
      const drill = drills?.stateOf(id);
      return drill ? { drill } : {};
    };
    // A page that has been open since before the gateway was started again.
    const isOfBefore = seen.event > (events.after().at(-1)?.id ?? 0);
    const firing = alerts();
    const { outages, story } = this.#recent();
    const known = new Set([...nodes, ...services].map(({ id }) => id));
    const others = processes().filter(({ id }) => !known.has(id));
    return {
      ...own,
      time: new Date(clock.wallTime()).toISOString(),
      health: healthInWords(
        { nodes, shards, services },
        { outages, writes, own: notice(), alerts: firing },
      ),
      story,
      nodes: nodes.map((node) => ({ ...nodeView(node, shards), ...drillOf(node.id) })),
      shards: shards.map(({ name, term }) => ({ name, term })),
      services: services.map((service) => ({ ...service, ...drillOf(service.id) })),
      others: others.map(({ id, isUp = true, lastWords = "it is starting" }) => {
        return { id, state: isUp ? "up" : lastWords, ...drillOf(id) };
      }),
      ...(locks && { locks }),
      ...(config.seen !== undefined && { config: config.seen }),
      alerts: firing,
      events: events.after(isOfBefore ? 0 : seen.event),
      traffic: traffic.after(seen.second),
      isDemo: drills !== undefined,
    };
  }

  /** The outages that are worth a word, and what happened since the first of them that lasts, or the last one. */
  #recent(): { readonly outages: readonly Outage[]; readonly story: readonly ClusterEvent[] } {
    const { outages, events, processes, clock } = this.#sources;
    const present = new Set(processes().map(({ id }) => id));
    const nowMs = clock.now();
    const recent = outages().filter(({ id, sinceMs, backAfterMs }) =>
      // One that was taken out of the cluster is not expected back.
      backAfterMs === undefined ? present.has(id) : nowMs - sinceMs - backAfterMs < STORY_MS,
    );
    const first = recent.find(({ backAfterMs }) => backAfterMs === undefined) ?? recent.at(-1);
    if (!first) return { outages: [], story: [] };
    const since = new Date(clock.wallTime() - (nowMs - first.sinceMs) - 1).toISOString();
    const story = events.after().filter(({ time }) => time >= since);
    // What began it stays.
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

/** The newest answer to a question that may take long. */
class Latest<T> {
  readonly #ask: () => Promise<T>;
  readonly #clock: Clock;
  #answer: T | undefined;
  #asking: Promise<void> | undefined;

  constructor(ask: () => Promise<T>, clock: Clock) {
    this.#ask = ask;
    this.#clock = clock;
  }

  /** Undefined when there never was one, or the last question failed. */
  async get(): Promise<T | undefined> {
    this.#asking ??= this.#ask()
      .then(
        (answer) => void (this.#answer = answer),
        () => void (this.#answer = undefined),
      )
      .finally(() => (this.#asking = undefined));
    await pause(this.#clock, PATIENCE_MS, [], this.#asking);
    return this.#answer;
  }
}
