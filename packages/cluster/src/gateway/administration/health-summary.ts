import { unavailableServices } from "../core/availability.ts";
import { listed, type Outage, seconds } from "../core/outages.ts";
import { partsWithoutLeader } from "../part-status.ts";
import type { AdministeredStatus } from "./status.ts";

/** A human-readable summary of the cluster's health. */
export interface HealthSummary {
  readonly level: "good" | "warning" | "bad";
  readonly headline: string;
  readonly explanation: string;
}

/** Inputs to the summary in addition to the status. */
export interface HealthContext {
  /** Outages of all processes, ordered by start time. */
  readonly outages: readonly Outage[];
  /** The background processes that are down. Those on other machines have no outage. */
  readonly downOthers: readonly string[];
  /** A plural noun for what clients write, such as "orders". */
  readonly writes: string;
  /** The application's own notice, which is shown unless there is an outage. */
  readonly own: HealthSummary | undefined;
  readonly alerts: readonly { readonly text: string }[];
}

type Snapshot = Pick<AdministeredStatus, "nodes" | "shards" | "services">;

/** Describes the most severe current problem, or reports that the cluster is healthy. */
export function summarizeHealth(status: Snapshot, context: HealthContext): HealthSummary {
  const seen = withOutages(status, context);
  return (
    withoutMajority(seen, context) ??
    withoutInstances(seen) ??
    withoutLeader(seen, context) ??
    withoutNodes(seen, context) ??
    withoutServices(seen) ??
    withoutOthers(seen, context) ??
    context.own ??
    withAlerts(context) ??
    healthy(seen, context)
  );
}

/** Applies ongoing outages to the status, because the supervisor notices failures first. */
function withOutages({ nodes, shards, services }: Snapshot, { outages }: HealthContext): Snapshot {
  const ongoing = outages.filter(({ backAfterMs }) => backAfterMs === undefined);
  const away = namesOf(ongoing);
  return {
    services,
    nodes: nodes.map((node) => (away.includes(node.id) ? { ...node, state: "down" } : node)),
    shards: shards.map(({ leader, ...shard }) =>
      leader === undefined || away.includes(leader) ? shard : { ...shard, leader },
    ),
  };
}

function withoutMajority(
  { nodes }: Snapshot,
  { writes }: HealthContext,
): HealthSummary | undefined {
  if (nodes.length === 0) {
    return { level: "warning", headline: "Waiting for the status of the nodes", explanation: "" };
  }
  const down = namesOf(nodes.filter(({ state }) => state === "down"));
  const majority = majorityOf(nodes.length);
  const up = nodes.length - down.length;
  if (up >= majority) return undefined;
  return {
    level: "bad",
    headline: `${listed(down)} ${areOrIs(down)} down: no ${writes} are accepted`,
    explanation:
      `Only ${up} of ${nodes.length} nodes ${up === 1 ? "is" : "are"} up, which is not a majority. ` +
      `Acknowledged ${writes} are safe, but new ones cannot be committed. ` +
      `The cluster resumes when ${majority} ${majority === 1 ? "node is" : "nodes are"} up.`,
  };
}

function withoutLeader(
  { nodes, shards }: Snapshot,
  { outages, writes }: HealthContext,
): HealthSummary | undefined {
  const without = [...shards, ...partsWithoutLeader(nodes)]
    .filter(({ leader }) => leader === undefined)
    .map(({ name }) => name);
  if (without.length === 0) return undefined;
  const cause = outages.findLast(({ led }) => led.some(({ group }) => without.includes(group)));
  const why = cause ? `The previous leader ${cause.id} ${cause.cause}. ` : "";
  return {
    level: "warning",
    headline: `${listed(without)} ${without.length > 1 ? "are electing new leaders" : "is electing a new leader"}`,
    explanation: `${why}An election takes about half a second. Pending ${writes} wait for it and are applied once.`,
  };
}

function withoutNodes(
  { nodes }: Snapshot,
  { outages, writes }: HealthContext,
): HealthSummary | undefined {
  const down = nodes.filter(({ state }) => state === "down");
  if (down.length === 0) return undefined;
  const names = namesOf(down);
  const up = nodes.length - down.length;
  const outage = outages.findLast(
    ({ id, backAfterMs }) => names.includes(id) && backAfterMs === undefined,
  );
  const tolerates = up - majorityOf(nodes.length);
  return {
    level: "warning",
    headline:
      (outage && describeSuccession(outage)) ??
      `${listed(names)} ${areOrIs(names)} down: ${writes} continue`,
    explanation:
      `${up} of ${nodes.length} nodes are a majority, so ${writes} continue` +
      (tolerates > 0
        ? `, and ${tolerates} more may fail. `
        : ", but another failure would stop them. ") +
      describeRecovery(outage, names),
  };
}

/** Returns text such as "n3 took over from n1 after 0.9 s", if a successor has been elected. */
function describeSuccession({ id, led }: Outage): string | undefined {
  const successions = led.flatMap(({ by }) => by ?? []);
  if (successions.length === 0) return undefined;
  const leaders = listed([...new Set(successions.map(({ leader }) => leader))]);
  const lastMs = Math.max(...successions.map(({ afterMs }) => afterMs));
  return `${leaders} took over from ${id} after ${seconds(lastMs)}`;
}

function describeRecovery(outage: Outage | undefined, down: readonly string[]): string {
  if (outage?.cause === "is paused") {
    return `${outage.id} is paused. When it resumes, it will follow the new leaders.`;
  }
  if (outage?.cause === "is cut off") {
    return `${outage.id} is running but cannot reach the other nodes, so it cannot commit anything.`;
  }
  return `${listed(down)} ${areOrIs(down)} being restarted and will catch up.`;
}

function withoutInstances({ services }: Snapshot): HealthSummary | undefined {
  const names = unavailableServices(services);
  if (names.length === 0) return undefined;
  return {
    level: "bad",
    headline: services.some(({ state }) => state === "healthy")
      ? `No instance of ${listed(names)} is healthy`
      : "No service is healthy",
    explanation: "Registered instances still get requests, in case the health checks are wrong.",
  };
}

function withoutServices({ services }: Snapshot): HealthSummary | undefined {
  const unhealthy = services.filter(({ state }) => state !== "healthy");
  if (unhealthy.length === 0) return undefined;
  const away = namesOf(unhealthy);
  const affected = new Set(unhealthy.map(({ service }) => service));
  const left = services.filter(({ service }) => affected.has(service)).length - away.length;
  return {
    level: "warning",
    headline: `${listed(away)} ${areOrIs(away)} out of the rotation`,
    explanation:
      `${left === 1 ? "The other one gets" : `The other ${left} get`} all requests. Requests in flight are ` +
      `retried where that is safe. Services are stateless, so no data is lost.`,
  };
}

/** Describes an outage of a background process. */
function withoutOthers(
  { nodes, services }: Snapshot,
  { outages, downOthers, writes }: HealthContext,
): HealthSummary | undefined {
  const known = namesOf([...nodes, ...services]);
  const outage = outages.findLast(({ id, backAfterMs }) => {
    return backAfterMs === undefined && !known.includes(id);
  });
  if (!outage && downOthers.length === 0) return undefined;
  const problem = outage
    ? `${outage.id} ${outage.cause}`
    : `${listed(downOthers)} ${areOrIs(downOthers)} down`;
  return {
    level: "warning",
    headline: `${problem}: ${writes} continue`,
    explanation:
      "The work of a background process waits until it returns, unless another instance takes over.",
  };
}

function withAlerts({ alerts }: HealthContext): HealthSummary | undefined {
  const [first, ...more] = alerts;
  if (!first) return undefined;
  const others = more.length === 0 ? "" : ` ${more.length} more below.`;
  return {
    level: "warning",
    headline: "All processes are up, but an alert is firing",
    explanation: `${first.text}.${others}`,
  };
}

function healthy({ nodes }: Snapshot, { outages, writes }: HealthContext): HealthSummary {
  const majority = majorityOf(nodes.length);
  const spare = nodes.length - majority;
  const last = outages.at(-1);
  const succession = last && describeSuccession(last);
  const back = `, and it was back after ${seconds(last?.backAfterMs ?? 0)}. `;
  return {
    level: "good",
    headline: last ? "All is well again" : "All is well",
    explanation:
      (succession ? succession + back : "") +
      (spare === 0
        ? `No ${writes} are accepted while a node is down. Run three nodes to tolerate a failure.`
        : `Acknowledged ${writes} are stored on at least ${majority} of ${nodes.length} nodes, ` +
          `so any ${spare === 1 ? "one" : spare} of them may fail.`),
  };
}

function majorityOf(nodes: number): number {
  return Math.floor(nodes / 2) + 1;
}

function namesOf(all: readonly { readonly id: string }[]): readonly string[] {
  return all.map(({ id }) => id);
}

function areOrIs(names: readonly string[]): string {
  return names.length === 1 ? "is" : "are";
}
