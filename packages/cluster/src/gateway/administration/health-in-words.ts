import { listed, type Outage, seconds } from "../core/outages.ts";
import type { AdministeredStatus } from "./page-state.ts";

/** How the cluster is, for whoever looks at it for the first time. */
export interface HealthInWords {
  readonly level: "good" | "warning" | "bad";
  readonly headline: string;
  readonly explanation: string;
}

/** What is known beside the status. */
export interface HealthContext {
  /** Of all processes; the last one began last. */
  readonly outages: readonly Outage[];
  /** What clients write, in the plural, such as "orders". */
  readonly writes: string;
  /** What the program has to say itself, where nothing is worse. */
  readonly own: HealthInWords | undefined;
  readonly alerts: readonly { readonly text: string }[];
}

type Seen = Pick<AdministeredStatus, "nodes" | "shards" | "services">;

/** The worst comes first: one thing at a time. */
export function healthInWords(status: Seen, context: HealthContext): HealthInWords {
  const seen = asOfNow(status, context);
  return (
    withoutMajority(seen, context) ??
    withoutLeader(seen, context) ??
    withoutNodes(seen, context) ??
    withoutServices(seen) ??
    withoutOthers(seen, context) ??
    context.own ??
    alerted(context) ??
    well(seen, context)
  );
}

/** A failure is known before any status can tell of it. */
function asOfNow({ nodes, shards, services }: Seen, { outages }: HealthContext): Seen {
  const lasting = outages.filter(({ backAfterMs }) => backAfterMs === undefined);
  const away = namesOf(lasting);
  return {
    services,
    nodes: nodes.map((node) => (away.includes(node.id) ? { ...node, state: "down" } : node)),
    shards: shards.map(({ leader, ...shard }) =>
      leader === undefined || away.includes(leader) ? shard : { ...shard, leader },
    ),
  };
}

function withoutMajority({ nodes }: Seen, { writes }: HealthContext): HealthInWords | undefined {
  if (nodes.length === 0) {
    return { level: "warning", headline: "The nodes are being asked", explanation: "" };
  }
  const down = namesOf(nodes.filter(({ state }) => state === "down"));
  const majority = majorityOf(nodes.length);
  const up = nodes.length - down.length;
  if (up >= majority) return undefined;
  return {
    level: "bad",
    headline: `${listed(down)} ${areOrIs(down)} away: no ${writes} are taken`,
    explanation:
      `${up} of ${nodes.length} nodes are no majority, and might decide what the others never hear of. ` +
      `So ${writes} are refused, and none that was acknowledged is lost. ` +
      `All goes on when ${majority} nodes are back.`,
  };
}

function withoutLeader(
  { shards }: Seen,
  { outages, writes }: HealthContext,
): HealthInWords | undefined {
  const without = shards.filter(({ leader }) => leader === undefined).map(({ name }) => name);
  if (without.length === 0) return undefined;
  const cause = outages.findLast(({ led }) => led.some(({ group }) => without.includes(group)));
  const why = cause
    ? `${cause.id} ${cause.cause}, and led ${without.length > 1 ? "them" : "it"}. `
    : "";
  return {
    level: "warning",
    headline: `${listed(without)} ${without.length > 1 ? "elect new leaders" : "elects a new leader"}`,
    explanation: `${why}That takes about half a second. Meanwhile ${writes} wait, and each is then taken once.`,
  };
}

function withoutNodes(
  { nodes }: Seen,
  { outages, writes }: HealthContext,
): HealthInWords | undefined {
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
      (outage && successionInWords(outage)) ??
      `${listed(names)} ${areOrIs(names)} away: ${writes} go on`,
    explanation:
      `${up} of ${nodes.length} nodes are a majority, so ${writes} go on` +
      (tolerates > 0 ? `, and ${tolerates} more may fail. ` : "; one more must not fail. ") +
      remedyFor(outage, names),
  };
}

/** "n3 took over from n1 after 0.9 s": undefined where there was nothing to take over, or nobody did yet. */
function successionInWords({ id, led }: Outage): string | undefined {
  const successions = led.flatMap(({ by }) => by ?? []);
  if (successions.length === 0) return undefined;
  const leaders = listed([...new Set(successions.map(({ leader }) => leader))]);
  const lastMs = Math.max(...successions.map(({ afterMs }) => afterMs));
  return `${leaders} took over from ${id} after ${seconds(lastMs)}`;
}

function remedyFor(outage: Outage | undefined, down: readonly string[]): string {
  if (outage?.cause === "is paused") {
    return `${outage.id} does not know that it is paused; when it goes on, it follows the new leaders.`;
  }
  if (outage?.cause === "is cut off") {
    return `${outage.id} runs, but reaches nobody, and without a majority it can decide nothing.`;
  }
  return `${listed(down)} ${areOrIs(down)} being started again, and will catch up.`;
}

function withoutServices({ services }: Seen): HealthInWords | undefined {
  const away = namesOf(services.filter(({ state }) => state !== "healthy"));
  if (away.length === 0) return undefined;
  const left = services.length - away.length;
  if (left === 0) {
    return {
      level: "bad",
      headline: "No service is healthy",
      explanation: "Requests are still sent to them, in case that the checks are wrong.",
    };
  }
  return {
    level: "warning",
    headline: `${listed(away)} ${areOrIs(away)} out of the rotation`,
    explanation:
      `${left === 1 ? "The other one gets" : `The other ${left} get`} all requests. What was under way is sent ` +
      `again where that is safe. Services keep nothing, so nothing can be lost with one.`,
  };
}

/** Those that nobody calls. */
function withoutOthers(
  { nodes, services }: Seen,
  { outages, writes }: HealthContext,
): HealthInWords | undefined {
  const known = namesOf([...nodes, ...services]);
  const outage = outages.findLast(({ id, backAfterMs }) => {
    return backAfterMs === undefined && !known.includes(id);
  });
  if (!outage) return undefined;
  return {
    level: "warning",
    headline: `${outage.id} ${outage.cause}: ${writes} go on`,
    explanation:
      "Clients do not need it. Another process takes over what it does, or it catches up when it is back.",
  };
}

function alerted({ alerts }: HealthContext): HealthInWords | undefined {
  const [first, ...more] = alerts;
  if (!first) return undefined;
  const others = more.length === 0 ? "" : ` ${more.length} more below.`;
  return {
    level: "warning",
    headline: "Everything runs, and there is an alert",
    explanation: `${first.text}.${others}`,
  };
}

function well({ nodes }: Seen, { outages, writes }: HealthContext): HealthInWords {
  const majority = majorityOf(nodes.length);
  const spare = nodes.length - majority;
  const last = outages.at(-1);
  const succession = last && successionInWords(last);
  const back = `, and it was back after ${seconds(last?.backAfterMs ?? 0)}. `;
  return {
    level: "good",
    headline: last ? "All is well again" : "All is well",
    explanation:
      (succession ? succession + back : "") +
      (spare === 0
        ? `There is one node: while it is down, no ${writes} are taken.`
        : `What is acknowledged is on the disks of at least ${majority} of ${nodes.length} nodes, ` +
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
