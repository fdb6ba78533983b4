import { colored } from "@quorate/runtime/command-line/internal";
import type { ClusterStatus } from "../../nodes/cluster-status.ts";
import type { NodeStatus, ShardStatus } from "../../nodes/node-status.ts";
import type { StoreSize } from "../../nodes/node-report.ts";
import { JOB_STATES } from "../../nodes/queue-backlog.ts";
import { inBytes } from "../../supervisor/progress.ts";
import { type BackgroundStatus, unavailableServices } from "../core/availability.ts";
import { partsOf, type PartStatus } from "../part-status.ts";
import type { ServiceStatus } from "../service-balancer.ts";
import { grouped, tableOf } from "./terminal.ts";

/** The fields of the response to `GET /status` that the `status` command prints. */
export interface ShownStatus extends Pick<ClusterStatus, "change"> {
  readonly nodes: readonly NodeStatus[];
  /** The `counted` argument of `statusTables` names a number in each shard or in its `state`. */
  readonly shards: readonly (ShardStatus & {
    /** Fraction of the hash ring that this shard owns, from 0 to 1. */
    readonly shareOfRing?: number;
  })[];
  readonly services?: readonly (ServiceStatus & { readonly service?: string })[];
  readonly backgroundProcesses?: readonly BackgroundStatus[];
}

type ShownShard = ShownStatus["shards"][number];
type ShownProcess = Pick<NodeStatus, "id" | "reason" | "isSlow" | "isAwaited"> &
  Pick<BackgroundStatus, "isRestarting"> & { readonly state: string };

/** Maximum number of shards listed in a node's row. The shard table shows every leader. */
const MAX_LISTED_SHARDS = 6;
const MAX_SIZE_ROWS = 16;
const MAX_BACKLOG_ROWS = 16;
const COUNTS = ["picks", "failures", "retries", "ejections"] as const;

/**
 * Formats the output of `status` for 80 columns: the shards and their balance, the nodes, their
 * other parts, the services, the background processes, and any membership change in progress.
 *
 * @param counted Name of the number to show for each shard, such as "orders".
 * @param more Additional tables of the program.
 */
export function statusTables(
  { shards, nodes, services = [], backgroundProcesses = [], change }: ShownStatus,
  counted?: string,
  more: readonly string[] = [],
): string {
  const reasons = nodes.flatMap(({ report }) => report?.explain ?? []);
  const waiting = reasons.map((reason) => `currently: ${reason}`);
  const changing = change
    ? [`${change.what}: ${change.failure ?? change.steps.at(-1) ?? "starting"}`]
    : [];
  const tables = [shardTable(shards, counted), nodeTable(nodes)];
  if (shards.some(({ size }) => size)) tables.push(sizeTable(shards));
  const parts = partsOf(nodes);
  if (parts.length > 0) tables.push(partTable(parts), ...parts.flatMap(backlogTable));
  if (services.length > 0) tables.push(serviceTable(services));
  for (const name of unavailableServices(services)) {
    tables.push(colored("red", `${name} has no healthy instance`));
  }
  if (backgroundProcesses.length > 0) tables.push(backgroundTable(backgroundProcesses));
  return [...tables, ...more, ...changing, ...waiting].join("\n");
}

function shardTable(shards: readonly ShownShard[], counted: string | undefined): string {
  const head = ["shard", "leader", "term", "committed"];
  const rows = shards.map((shard) => {
    const log = [shard.term, shard.commitIndex].map((value) => formatFor([shard], value));
    return [shard.name, shard.leader ?? colored("red", "none"), ...log];
  });
  const all = ["all", "", "", ""];
  const addColumn = (name: string, cells: readonly string[], summary: string): void => {
    head.push(name);
    rows.forEach((row, index) => row.push(cells[index] ?? ""));
    all.push(summary);
  };
  const addShares = (name: string, shares: readonly number[]): void =>
    addColumn(
      `${name} %`,
      shares.map(percent),
      `× ${(Math.max(...shares) * shares.length).toFixed(2)}`,
    );
  const counts = counted === undefined ? [] : shards.map((shard) => countOf(shard, counted));
  const sum = counts.reduce((total, count) => total + count, 0);
  if (counted !== undefined) {
    const cells = shards.map((shard, index) => formatFor([shard], counts[index]!));
    addColumn(counted, cells, formatFor(shards, sum));
  }
  const placed = shards.flatMap(({ shareOfRing }) => shareOfRing ?? []);
  if (placed.length > 0) addShares("ring", placed);
  if (counted !== undefined) {
    addShares(
      counted,
      counts.map((count) => (sum === 0 ? 0 : count / sum)),
    );
  }
  if (counted === undefined && shards.some(({ state }) => state)) {
    const keys = shards.map(({ state }) => (state ? grouped(state.keys) : "?"));
    addColumn("keys", keys, "");
  }
  const hasTotals = all.slice(1).some((cell) => cell !== "");
  const legends = ["committed: log entries, including the empty ones that the algorithm adds"];
  if (hasTotals) legends.push("×: ratio of the fullest shard to the mean");
  return [
    tableOf(head, hasTotals ? [...rows, all] : rows),
    ...legends.map((legend) => colored("dim", legend)),
  ].join("\n");
}

function partTable(parts: readonly PartStatus[]): string {
  const rows = parts.map(({ name, leader = "-", isLeaderMissing, nodes }) => [
    name,
    isLeaderMissing ? colored("red", "none") : leader,
    nodes.join(", "),
  ]);
  const legend = "coordination: the store of locks, registrations and file metadata";
  return `${tableOf(["part", "leader", "reported by"], rows)}\n${colored("dim", legend)}`;
}

function backlogTable({ backlog = [] }: PartStatus): string[] {
  if (backlog.length === 0) return [];
  const rows = backlog.slice(0, MAX_BACKLOG_ROWS).map((jobs) => {
    const counts = JOB_STATES.map((state) => grouped(jobs[state]));
    return [jobs.topic, jobs.group, ...counts, grouped(jobs.deadLetters)];
  });
  const table = tableOf(["topic", "group", ...JOB_STATES, "dead"], rows);
  const more = backlog.length - rows.length;
  return more > 0 ? [table, colored("dim", `--json also lists ${more} more groups`)] : [table];
}

/** Lists the fullest shards, because a cluster can have many. */
function sizeTable(shards: readonly ShownShard[]): string {
  const used = ({ bytes, quotaBytes }: StoreSize): number => bytes / quotaBytes;
  const rows = shards
    .flatMap(({ name, size }) => (size ? [{ name, ...size }] : []))
    .toSorted((a, b) => used(b) - used(a))
    .map((size) => [
      size.name,
      inBytes(size.bytes),
      inBytes(size.quotaBytes),
      size.isFull ? colored("red", "full") : percent(used(size)),
    ]);
  const table = tableOf(["store", "size", "quota", "used %"], rows.slice(0, MAX_SIZE_ROWS));
  const more = rows.length - MAX_SIZE_ROWS;
  return more > 0
    ? `${table}\n${colored("dim", `--json also lists the ${more} smaller stores`)}`
    : table;
}

/**
 * Formats a number about `shards`, or returns "?" if no node has reported one of them. Such a shard
 * has zeros in its status, which would look like lost data.
 */
function formatFor(shards: readonly ShownShard[], value: number): string {
  const isUnknown = shards.some(({ leader, term }) => leader === undefined && term === 0);
  return isUnknown ? "?" : grouped(value);
}

function countOf(shard: ShownShard, counted: string): number {
  const numbers = { ...shard.state, ...shard } as Readonly<Record<string, unknown>>;
  return Number(numbers[counted] ?? 0);
}

function nodeTable(nodes: readonly NodeStatus[]): string {
  const rows = nodes.map((node) => {
    const { id, restarts, pid, report } = node;
    const led = report?.shards.filter(({ log }) => log.role === "leader") ?? [];
    const names = led.slice(0, MAX_LISTED_SHARDS).map(({ name }) => name.replace(/^shard-/, ""));
    if (led.length > MAX_LISTED_SHARDS) names.push(`${led.length - MAX_LISTED_SHARDS} more`);
    const config = String(report?.configRevision ?? "");
    return [id, stateOf(node), names.join(", "), config, grouped(restarts), String(pid ?? "")];
  });
  const head = ["node", "state", "leads shards", "config", "restarts", "pid"];
  return [tableOf(head, rows), ...downReasons(nodes)].join("\n");
}

function backgroundTable(processes: readonly BackgroundStatus[]): string {
  const rows = processes.map((each) => [each.id, stateOf(each), grouped(each.restarts)]);
  return [tableOf(["process", "state", "restarts"], rows), ...downReasons(processes)].join("\n");
}

function downReasons(processes: readonly ShownProcess[]): string[] {
  return processes.flatMap(({ id, state, reason, isAwaited, isRestarting }) => {
    if (state === "up" || reason === undefined || isRestarting) return [];
    return [colored(isAwaited ? "yellow" : "red", `${id}: ${reason}`)];
  });
}

/** Formats two tables: the request counts of each service, and its latency by phase. */
function serviceTable(services: readonly ServiceStatus[]): string {
  const counts = services.map((service) => {
    const [picks = "", ...others] = COUNTS.map((field) => grouped(service[field]));
    return [service.id, stateOf(service), picks, percent(service.share), ...others];
  });
  const [picks = "", ...others] = COUNTS.map((field) =>
    grouped(services.reduce((sum, service) => sum + service[field], 0)),
  );
  const times = services.map(({ id, latency, restarts, pid }) => {
    const { queueMs, processingMs, transmissionMs, p99Ms } = latency;
    const ms = [queueMs, processingMs, transmissionMs, p99Ms].map((value) => value.toFixed(2));
    return [id, ...ms, grouped(restarts), String(pid ?? "")];
  });
  return [
    tableOf(
      ["service", "state", "picks", "share %", "failures", "retries", "ejections"],
      [...counts, ["all", "", picks, "", ...others]],
    ),
    tableOf(["service", "queue", "process", "transmit", "p99 ms", "restarts", "pid"], times),
    colored("dim", "queue, process and transmit are means in ms; together they are the latency"),
  ].join("\n");
}

function stateOf({ state, isSlow, isAwaited, isRestarting }: ShownProcess): string {
  if (isRestarting) return colored("yellow", "restarting");
  if (isAwaited) return colored("yellow", "awaited");
  if (isSlow) return colored("yellow", "slow");
  return state === "up" || state === "healthy" ? colored("green", state) : colored("red", state);
}

function percent(share: number): string {
  return (100 * share).toFixed(1);
}

/** Formats the shared configuration: its revision, and one `group.name` row per setting. */
export function configTable(config: object): string {
  const { revision, ...rest } = config as { readonly revision?: unknown };
  // The default rules have no revision, and their settings are strings without groups.
  if (typeof revision !== "number") return tableOf(["setting", "value"], Object.entries(config));
  const rows = Object.entries(rest as Readonly<Record<string, object>>)
    .toSorted(([a], [b]) => (a < b ? -1 : 1))
    .flatMap(([group, settings]) =>
      Object.entries(settings).map(([name, value]) => {
        return [`${group}.${name}`, Array.isArray(value) ? value.join(" ") : String(value)];
      }),
    );
  return `revision ${revision}\n${tableOf(["setting", "value"], rows)}`;
}

/** A lock that has holders or waiters. */
export interface ShownLock {
  readonly name: string;
  /** `token` is the holder's fencing token, in decimal. */
  readonly holders: readonly { readonly holder: string; readonly token: string }[];
  /** Number of waiters. */
  readonly waiting: number;
}

/** Formats each lock with its holders, their fencing tokens and the number of waiters. */
export function lockTable(locks: readonly ShownLock[]): string {
  if (locks.length === 0) return "no lock is held";
  const rows = locks.map(({ name, holders, waiting }) => {
    const names = holders.map(({ holder }) => holder).join(", ");
    return [name, names, holders.map(({ token }) => token).join(", "), grouped(waiting)];
  });
  return tableOf(["lock", "holder", "token", "waiting"], rows);
}
