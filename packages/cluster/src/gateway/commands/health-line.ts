import pc from "picocolors";
import type { Alert } from "../core/alert-rules.ts";
import { unavailableServices } from "../core/availability.ts";
import { listed } from "../core/outages.ts";
import { partsWithoutLeader } from "../part-status.ts";
import type { ShownStatus } from "./status-tables.ts";

/** By the name of a standard alert rule. */
const REMEDIES = new Map([
  ["no-leader", "Check that a majority of the nodes are up and can reach each other."],
  ["no-instance", "Fix the error in the service's output, and restart it."],
  ["down", "Read its output, and start it if it does not restart."],
  ["keeps-dying", "Fix the error in its output, or check whether it runs out of memory."],
  ["lag", "Check that node's disk, CPU and network."],
  ["disk", "Free some space, or enlarge the disk."],
  ["quota", "Delete keys, and compact the store."],
  [
    "errors",
    "Read the output of the services. The alert ends about two minutes after the failures.",
  ],
]);

/** Says in one line whether a cluster is healthy. If not, names its worst problem and the remedy. */
export function healthLine(status: ShownStatus, alerts: readonly Alert[]): string {
  const outage = findOutage(status);
  if (outage) return pc.red(`Unhealthy: ${outage}`);
  const problem =
    findNodeProblem(status) ??
    findMissingVote(status) ??
    findProcessProblem(status) ??
    describeAlerts(alerts) ??
    findReportedProblem(status);
  if (problem) return pc.yellow(`Degraded: ${problem}`);
  return pc.green("Healthy: every process is up, and every store has a leader.");
}

/** Finds a problem that makes requests fail. */
function findOutage({ nodes, shards, services = [] }: ShownStatus): string | undefined {
  const down = nodes.filter(({ state }) => state === "down");
  const leaderless = [...shards, ...partsWithoutLeader(nodes)]
    .filter(({ leader }) => leader === undefined)
    .map(({ name }) => name);
  if (2 * down.length >= nodes.length && down.length > 0) {
    return `${subject(down)} down, so no majority can write. Fix the causes below, and start the nodes with their data.`;
  }
  if (leaderless.length > 0) {
    return `no node leads ${listed(leaderless)}. If this lasts more than a few seconds, read the "currently:" lines below.`;
  }
  const unavailable = unavailableServices(services);
  if (unavailable.length > 0) {
    return `no instance of ${listed(unavailable)} is healthy. Fix the error in its output, and restart it.`;
  }
  const full = shards.find(({ size }) => size?.isFull);
  return full && `${full.name} is full, and rejects writes. Delete keys, and compact it.`;
}

function findNodeProblem({ nodes, change }: ShownStatus): string | undefined {
  const damaged = nodes.find(({ damages = [] }) => damages.length > 0);
  if (damaged) {
    return `${damaged.id} has corrupt or missing data. Check its disk, and run "nodes repair ${damaged.id}".`;
  }
  if (change?.failure !== undefined) {
    return `a membership change has stopped (${change.what}). Repeat its command to resume it.`;
  }
  const down = nodes.filter(({ state }) => state === "down");
  if (down[0]) {
    return `${subject(down)} down, but writes continue. If ${down[0].id} does not restart, start it or run "nodes replace ${down[0].id}".`;
  }
  const slow = nodes.filter(({ isSlow }) => isSlow);
  return slow[0] && `${subject(slow)} slow to respond. If this lasts, check the CPU and the disk.`;
}

function findMissingVote({ nodes, change }: ShownStatus): string | undefined {
  for (const { id, report } of nodes) {
    // Older nodes report only the votes of their shards.
    const shards = report?.shards.filter(({ log }) => "isVoter" in log && !log.isVoter) ?? [];
    const parts = report?.partsWithoutVote ?? shards.map(({ name }) => name);
    if (parts.length === 0) continue;
    const remedy = change
      ? `Wait for the membership change (${change.what}).`
      : `If this lasts, run "nodes repair ${id}".`;
    return `${id} has no vote in ${listed(parts)}. ${remedy}`;
  }
  return undefined;
}

/** Finds a line about a store or a node. Clients come and go, and a rejection is in the past. */
function findReportedProblem({ nodes }: ShownStatus): string | undefined {
  const isProblem = (line: string): boolean =>
    /^\S+: /.test(line) ||
    nodes.some(({ id }) => line.startsWith(`${id} `) && !line.startsWith(`${id} rejected `));
  const node = nodes.find(({ report }) => report?.explain.some(isProblem));
  return (
    node &&
    `${node.id} reports "${node.report?.explain.find(isProblem)}". If this lasts, read its output, and check the disks and the network.`
  );
}

function findProcessProblem(status: ShownStatus): string | undefined {
  const { services = [], backgroundProcesses = [] } = status;
  const failed = [
    ...services.filter(({ state }) => state !== "healthy"),
    ...backgroundProcesses.filter(({ state }) => state !== "up"),
  ];
  if (!failed[0]) return undefined;
  return `${subject(failed)} out of service. If this lasts, read the output of ${failed[0].id}.`;
}

function describeAlerts([first]: readonly Alert[]): string | undefined {
  return (
    first && `${first.text}. ${REMEDIES.get(first.rule) ?? `This is the alert "${first.rule}".`}`
  );
}

function subject(processes: readonly { readonly id: string }[]): string {
  return `${listed(processes.map(({ id }) => id))} ${processes.length === 1 ? "is" : "are"}`;
}
