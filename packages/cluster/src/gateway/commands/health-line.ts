import pc from "picocolors";
import type { Alert } from "../core/alert-rules.ts";
import { unavailableServices } from "../core/availability.ts";
import { listed } from "../core/outages.ts";
import type { ShownStatus } from "./status-tables.ts";

/** Says in one line whether a cluster is healthy. If not, names its worst problem and the remedy. */
export function healthLine(status: ShownStatus, alerts: readonly Alert[]): string {
  const outage = findOutage(status);
  if (outage) return pc.red(`Unhealthy: ${outage}`);
  const problem = findNodeProblem(status) ?? findProcessProblem(status) ?? describeAlerts(alerts);
  if (problem) return pc.yellow(`Degraded: ${problem}`);
  return pc.green("Healthy: every process is up, and every store has a leader.");
}

/** Finds a problem that makes requests fail. */
function findOutage({ nodes, shards, services = [] }: ShownStatus): string | undefined {
  const down = nodes.filter(({ state }) => state === "down");
  const leaderless = shards.filter(({ leader }) => leader === undefined).map(({ name }) => name);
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
  return first && `${first.text}. Look up the alert "${first.rule}" in the operator's guide.`;
}

function subject(processes: readonly { readonly id: string }[]): string {
  return `${listed(processes.map(({ id }) => id))} ${processes.length === 1 ? "is" : "are"}`;
}
