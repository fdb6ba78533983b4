import { countLeaders } from "@quorate/cluster/nodes/internal";
import type { ServiceStatus } from "@quorate/cluster/app";
import { colored, printable } from "@quorate/runtime/command-line/internal";
import type { ClusterStatus, NodeStatus, ShardStatus } from "../status.ts";
import type { TrafficSample } from "@quorate/cluster/administration";
import { MAX_IN_FLIGHT, type WorkloadCounts } from "../load/workload.ts";
import type { OrderRequest } from "../orders.ts";

/** The data that the live view shows. */
export interface ViewState {
  readonly url: string;
  /** The link to the dashboard, which fills a line. */
  readonly link: string;
  readonly dataDirectory: string;
  /** The ID of an existing order, for the example commands. */
  readonly exampleId: string;
  readonly status: ClusterStatus;
  readonly traffic: TrafficSample;
  /** Absent without a workload. */
  readonly workload?: WorkloadCounts;
}

const WIDTH = 80;
const HEADINGS = ["node", "leads", "committed", "applied", "restarts", "pid"];
const WIDTHS = [6, 11, 16, 16, 10, 9];

/** The order in the example commands. */
export const EXAMPLE_ORDER: OrderRequest = {
  merchantId: "ramen-ya",
  customerId: "you",
  district: "Altona",
  items: [{ dish: "Ramen", quantity: 1, priceCents: 1_320 }],
};

/** Renders the live view. It fits 24 lines of 80 columns with up to seven nodes. */
export function screen(state: ViewState): string {
  return [
    `${colored("bold", "Quorate")}   see it in a browser:`,
    colored("bold", state.link),
    colored("dim", columns(HEADINGS)),
    ...state.status.nodes.map(nodeLine),
    leadersLine(state),
    ringLine(state),
    servicesLine(state),
    trafficLine(state),
    workloadLine(state),
    healthLine(state),
    "",
    ...exampleCommands(state.url, state.exampleId),
    colored("dim", `Ctrl-C to stop; the data stays in ${shortened(state.dataDirectory, 42)}`),
  ].join("\n");
}

function nodeLine({ id, state, restarts, pid, reason, report }: NodeStatus): string {
  if (!report) {
    const place = id.padEnd(WIDTHS[0]!) + state.padEnd(WIDTHS[1]!);
    return colored("red", printable(`${place}${reason ?? ""}`).slice(0, WIDTH));
  }
  const logs = report.shards.map(({ log }) => log);
  const led = logs.filter(({ role }) => role === "leader").length;
  const committed = logs.reduce((sum, { commitIndex }) => sum + commitIndex, 0);
  const applied = logs.reduce((sum, { appliedIndex }) => sum + appliedIndex, 0);
  const numbers = [committed, applied, restarts].map((value) => value.toLocaleString("en"));
  const line = columns([id, `${led} of ${logs.length}`, ...numbers, String(pid)]);
  return led > 0 ? colored("green", line) : line;
}

function leadersLine({ status: { leader, shards } }: ViewState): string {
  const text = describeLeaders(shards);
  return `shards    ${shards.length}: ${leader === undefined ? colored("red", text) : text}`;
}

function ringLine({ status: { shards } }: ViewState): string {
  const hashes = formatRange(shards.map(({ shareOfRing }) => shareOfRing));
  const orders = formatRange(shards.map(({ shareOfOrders }) => shareOfOrders));
  return `ring      per shard: ${hashes} of hashes, ${orders} of orders`;
}

function servicesLine({ status: { services } }: ViewState): string {
  const text = describeServices(services);
  const areHealthy = services.every(({ state }) => state === "healthy");
  return `services  ${areHealthy ? text : colored("yellow", text)}`;
}

function trafficLine({
  traffic: { perSecond, p50Ms, p99Ms, answered, failures },
}: ViewState): string {
  const rate = `${perSecond.toFixed(0)}/s`;
  const latency = `p50 ${p50Ms.toFixed(1)} ms, p99 ${p99Ms.toFixed(1)} ms`;
  const failed = failures > 0 ? colored("yellow", `${failures} failed`) : "none failed";
  return `requests  ${rate}, ${latency}; ${answered.toLocaleString("en")} total, ${failed}`;
}

function workloadLine({ workload }: ViewState): string {
  if (!workload) return "orders    the workload is disabled";
  const { acknowledged, rejected, unknown, failed, held } = workload;
  const parts = [`${acknowledged.toLocaleString("en")} placed`];
  if (rejected > 0) parts.push(`${rejected} rejected`);
  if (unknown > 0) parts.push(`${unknown} unknown`);
  if (failed > 0) parts.push(colored("red", `${failed} failed`));
  const why = held > 0 ? `; ${held} skipped (${MAX_IN_FLIGHT} pending)` : "";
  return `orders    ${parts.join(", ")}${why}`;
}

/**
 * Explains the effect of the nodes that are down. Always one line, so that the layout is stable.
 */
function healthLine({ status: { nodes } }: ViewState): string {
  const down = nodes.filter(({ state }) => state === "down").map(({ id }) => id);
  const quorum = Math.floor(nodes.length / 2) + 1;
  if (down.length === 0) {
    return `health    all nodes are up; the cluster tolerates the loss of ${nodes.length - quorum}`;
  }
  const up = nodes.length - down.length;
  const names = `health    ${down.join(", ")} down`;
  return up >= quorum
    ? colored(
        "yellow",
        `${names}: ${up} of ${nodes.length} are still a majority, so orders continue`,
      )
    : colored("red", `${names}: ${up} of ${nodes.length} are not a majority, so orders fail`);
}

function columns(cells: readonly string[]): string {
  return cells
    .map((cell, at) => cell.padEnd(WIDTHS[at] ?? 0))
    .join("")
    .trimEnd();
}

function shortened(path: string, length: number): string {
  return path.length <= length ? path : `…${path.slice(1 - length)}`;
}

/** Renders the live view as one line, for output that is not a terminal. */
export function plainLine({ status, traffic }: ViewState): string {
  const { shards, nodes, services } = status;
  const healthy = services.filter(({ state }) => state === "healthy").length;
  const up = nodes.filter(({ state }) => state === "up").length;
  const committed = shards.reduce((sum, { commitIndex }) => sum + commitIndex, 0);
  const { perSecond, p50Ms, p99Ms } = traffic;
  return (
    `${up} of ${nodes.length} nodes up, ${shards.length} shards (${describeLeaders(shards)}), ` +
    `${healthy} of ${services.length} services healthy, committed ${committed}; ` +
    `${perSecond.toFixed(0)} requests/s, p50 ${p50Ms.toFixed(1)} ms, p99 ${p99Ms.toFixed(1)} ms`
  );
}

/** Returns curl commands that place an order, read one, and list a merchant's orders. */
export function exampleCommands(url: string, exampleId: string): string[] {
  const { items, ...rest } = EXAMPLE_ORDER;
  const first = JSON.stringify(rest).slice(0, -1);
  const second = JSON.stringify(items);
  return [
    `Try it, at ${url}:`,
    `  curl ${url}/orders -H 'content-type: application/json' \\`,
    `    -d '${first},`,
    `        "items":${second}}'`,
    `  curl ${url}/orders/${exampleId}`,
    `  curl '${url}/merchants/${rest.merchantId}/orders?limit=3'`,
  ];
}

/** Example: "3: all healthy; 12 retries, 1 ejection". */
function describeServices(services: readonly ServiceStatus[]): string {
  const unhealthy = services.filter(({ state }) => state !== "healthy");
  const [first, second] = unhealthy;
  const more = second ? ` and ${unhealthy.length - 1} more` : "";
  const states = first ? `${first.id} ${first.state}${more}` : "all healthy";
  const retries = pluralize(sumOf(services, "retries"), "retry", "retries");
  const ejections = pluralize(sumOf(services, "ejections"), "ejection", "ejections");
  return `${services.length}: ${states}; ${retries}, ${ejections}`;
}

function pluralize(value: number, one: string, many: string): string {
  return `${value.toLocaleString("en")} ${value === 1 ? one : many}`;
}

function sumOf(services: readonly ServiceStatus[], field: "retries" | "ejections"): number {
  return services.reduce((sum, service) => sum + service[field], 0);
}

/** Example: "n2 leads 2, n1 1". Names the shards without a leader instead, if there are any. */
function describeLeaders(shards: readonly ShardStatus[]): string {
  const without = shards.filter(({ leader }) => leader === undefined);
  const [first] = without;
  if (first) {
    const others = without.length > 1 ? ` and ${without.length - 1} more` : "";
    return `no leader for ${first.name}${others}`;
  }
  return countLeaders(shards)
    .map(([node, count], at) => (at === 0 ? `${node} leads ${count}` : `${node} ${count}`))
    .join(", ");
}

/** Formats the minimum and the maximum: "32.8 to 34.1 %". */
function formatRange(shares: readonly number[]): string {
  return `${percent(Math.min(...shares))} to ${percent(Math.max(...shares))} %`;
}

function percent(share: number): string {
  return (100 * share).toFixed(1);
}
