import pc from "picocolors";
import type { ClusterStatus } from "../../nodes/cluster-status.ts";
import type { NodeStatus, ShardStatus } from "../../nodes/node-status.ts";
import type { ServiceStatus } from "../services.ts";
import { grouped, tableOf } from "./terminal.ts";

/** What a gateway answers to `GET /status`, as far as it is shown. */
export interface ShownStatus extends Pick<ClusterStatus, "change"> {
  readonly nodes: readonly NodeStatus[];
  /** Each with what it counts, under that name: beside the others, or in its `state`. */
  readonly shards: readonly (ShardStatus & {
    /** Of all keys, those that are placed here: 0 to 1. */
    readonly shareOfRing?: number;
  })[];
  readonly services?: readonly ServiceStatus[];
}

type ShownShard = ShownStatus["shards"][number];

/** Of the shards that a node leads: all are in the table of shards. */
const MOST_NAMED = 6;
const COUNTS = ["picks", "failures", "retries", "ejections"] as const;

/**
 * What `status` prints, in 80 columns: the shards and how even they are, the nodes, the services, and a change of members.
 *
 * @param counted what the shards count, such as "orders"
 * @param more tables of the program's own
 */
export function statusTables(
  { shards, nodes, services = [], change }: ShownStatus,
  counted?: string,
  more: readonly string[] = [],
): string {
  const reasons = nodes.flatMap(({ report }) => report?.explain ?? []);
  const waiting = reasons.map((reason) => `at this moment: ${reason}`);
  const changing = change
    ? [`${change.what}: ${change.failure ?? change.steps.at(-1) ?? "it begins"}`]
    : [];
  const tables = [shardTable(shards, counted), nodeTable(nodes)];
  if (services.length > 0) tables.push(serviceTable(services));
  return [...tables, ...more, ...changing, ...waiting].join("\n");
}

function shardTable(shards: readonly ShownShard[], counted: string | undefined): string {
  const head = ["shard", "leader", "term", "committed"];
  const rows = shards.map(({ name, leader, term, commitIndex }) => {
    return [name, leader ?? pc.red("none"), grouped(term), grouped(commitIndex)];
  });
  const all = ["all", "", "", ""];
  const add = (name: string, cells: readonly string[], ofAll: string): void => {
    head.push(name);
    rows.forEach((row, at) => row.push(cells[at]!));
    all.push(ofAll);
  };
  const addShares = (name: string, shares: readonly number[]): void =>
    add(`${name} %`, shares.map(percent), `× ${(Math.max(...shares) * shares.length).toFixed(2)}`);
  const counts = counted === undefined ? [] : shards.map((shard) => countOf(shard, counted));
  const sum = counts.reduce((total, count) => total + count, 0);
  if (counted !== undefined) add(counted, counts.map(grouped), grouped(sum));
  const placed = shards.flatMap(({ shareOfRing }) => shareOfRing ?? []);
  if (placed.length > 0) addShares("ring", placed);
  if (counted !== undefined) {
    addShares(
      counted,
      counts.map((count) => (sum === 0 ? 0 : count / sum)),
    );
  }
  const table = tableOf(head, [...rows, all]);
  const legend = pc.dim("× of all: how full the fullest is, to the mean");
  return table.includes("×") ? `${table}\n${legend}` : table;
}

function countOf(shard: ShownShard, counted: string): number {
  const numbers = { ...shard.state, ...shard } as Readonly<Record<string, unknown>>;
  return Number(numbers[counted] ?? 0);
}

function nodeTable(nodes: readonly NodeStatus[]): string {
  const rows = nodes.map(({ id, state, restarts, pid, report }) => {
    const led = report?.shards.filter(({ log }) => log.role === "leader") ?? [];
    const names = led.slice(0, MOST_NAMED).map(({ name }) => name.replace(/^shard-/, ""));
    if (led.length > MOST_NAMED) names.push(`${led.length - MOST_NAMED} more`);
    const config = String(report?.configRevision ?? "");
    return [id, coloured(state), names.join(", "), config, grouped(restarts), String(pid ?? "")];
  });
  const reasons = nodes.flatMap(({ id, report, reason }) =>
    report || reason === undefined ? [] : [pc.red(`${id}: ${reason}`)],
  );
  const head = ["node", "state", "leads shards", "config", "restarts", "pid"];
  return [tableOf(head, rows), ...reasons].join("\n");
}

/** What each service got, how it did, and where the time went. */
function serviceTable(services: readonly ServiceStatus[]): string {
  const counts = services.map((service) => {
    const [picks, ...others] = COUNTS.map((field) => grouped(service[field]));
    return [service.id, coloured(service.state), picks!, percent(service.share), ...others];
  });
  const [picks, ...others] = COUNTS.map((field) =>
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
      [...counts, ["all", "", picks!, "", ...others]],
    ),
    tableOf(["service", "queue", "process", "transmit", "p99 ms", "restarts", "pid"], times),
    pc.dim("queue, process and transmit are means in ms; together they are the latency"),
  ].join("\n");
}

/** The state of a process, which is good by one of two names. */
function coloured(state: string): string {
  return state === "up" || state === "healthy" ? pc.green(state) : pc.red(state);
}

function percent(share: number): string {
  return (100 * share).toFixed(1);
}

/** The settings that all nodes share: `revision`, and tables of them by their names. */
export function configTable({ revision, ...groups }: { readonly revision: number }): string {
  const rows = Object.entries(groups as Readonly<Record<string, object>>)
    .toSorted(([a], [b]) => (a < b ? -1 : 1))
    .flatMap(([group, settings]) =>
      Object.entries(settings).map(([name, value]) => {
        return [`${group}.${name}`, Array.isArray(value) ? value.join(" ") : String(value)];
      }),
    );
  return `revision ${revision}\n${tableOf(["setting", "value"], rows)}`;
}

/** A lock that is held or waited for. */
export interface ShownLock {
  readonly name: string;
  /** `token`: by which its writes are known, in decimal. */
  readonly holders: readonly { readonly holder: string; readonly token: string }[];
  readonly waiting: number;
}

/** The locks that are held or waited for: by whom, under which fencing token. */
export function lockTable(locks: readonly ShownLock[]): string {
  if (locks.length === 0) return "no lock is held";
  const rows = locks.map(({ name, holders, waiting }) => {
    const names = holders.map(({ holder }) => holder).join(", ");
    return [name, names, holders.map(({ token }) => token).join(", "), grouped(waiting)];
  });
  return tableOf(["lock", "holder", "token", "waiting"], rows);
}
