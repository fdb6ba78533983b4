import type { Alert } from "../core/alert-rules.ts";
import { diagnose, isOutage, type Observed, type Problem, subjectOf } from "../core/diagnosis.ts";
import { majorityOf, spareVotes, type Votes } from "../core/majority.ts";
import { listed, type Outage, seconds } from "../core/outages.ts";
import { describeProblem, remedyForNodes } from "../core/remedies.ts";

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
  /** A plural noun for what clients write, such as "orders". */
  readonly writes: string;
  /** The application's own notice. With a problem other than `reported`, only its headline shows. */
  readonly own: HealthSummary | undefined;
  readonly alerts: readonly Alert[];
  /** The current time, on the clock of the outages. */
  readonly nowMs: number;
  /** Whether the cluster has yet to complete its start. */
  readonly isStarting?: boolean;
}

/** After its outage, a node may need this long to reconnect, and to show up in the status. */
const REJOIN_MS = 10_000;
/** The problems that a start does not explain. */
const LASTING: readonly Problem["kind"][] = ["full", "corrupt", "change-stopped"];
/** The alert rules whose subjects `diagnose` reports too. */
const DIAGNOSED_RULES = ["down", "no-leader", "no-instance"];

/** Describes the most severe current problem, or reports that the cluster is healthy. */
export function summarizeHealth(status: Observed, context: HealthContext): HealthSummary {
  if (status.nodes.length === 0) {
    return { level: "warning", headline: "Waiting for the status of the nodes", explanation: "" };
  }
  const seen = withOutages(status, context);
  const { problems, planned, votes } = diagnose(seen);
  const [worst] = problems;
  if (worst && context.isStarting && !problems.some(({ kind }) => LASTING.includes(kind))) {
    const awaited = problems.filter(({ kind }) => /^(nodes-down|out-of-service)$/.test(kind));
    const ids = listed(awaited.flatMap(({ subjects }) => subjects)) || "the nodes to connect";
    return { level: "warning", headline: "Starting", explanation: `Waiting for ${ids}.` };
  }
  // A notice or an alert is more specific than a line of a node's `explain`, but ranks below every
  // other problem.
  const notice = context.own ?? summarizeAlerts(currentAlerts(status, context));
  if (!worst || (notice && worst.kind === "reported")) {
    return notice ?? summarizeHealthy(votes, planned, context);
  }
  // The other nodes take seconds to miss their leader or majority, but a supervisor knows at once.
  const failed = awayOf(context).filter(({ cause }) => !cause.startsWith("is not responding"));
  const missing = votes.voters.filter((voter) => failed.some(({ id }) => id === voter));
  const isLost = !seen.change && spareVotes({ ...votes, missing }) < 0;
  // A missing leader alone is only a warning, because an election normally takes under a second.
  const isBad = isLost || problems.some((each) => isOutage(each) && each.kind !== "no-leader");
  const [problem, explanation] = isLost
    ? describeNoMajority(votes, context)
    : describe(worst, seen, votes, context);
  const headline = context.own ? `${problem}. ${context.own.headline}` : problem;
  return { level: isBad ? "bad" : "warning", headline, explanation };
}

/** Omits the alerts that the status contradicts. They take some seconds to resolve. */
export function currentAlerts(status: Observed, context: HealthContext): readonly Alert[] {
  if (status.nodes.length === 0) return context.alerts;
  const { problems } = diagnose(withOutages(status, context));
  const subjects = problems.flatMap((each) =>
    /^(slow|reported)$/.test(each.kind) ? [] : each.subjects,
  );
  return context.alerts.filter(
    ({ rule, subject }) => !DIAGNOSED_RULES.includes(rule) || subjects.includes(subject),
  );
}

function awayOf({ outages }: HealthContext): readonly Outage[] {
  return outages.filter(({ backAfterMs }) => backAfterMs === undefined);
}

/** Whether the last outage of a process has just ended. */
export function isRejoining(
  id: string,
  { outages, nowMs }: Pick<HealthContext, "outages" | "nowMs">,
): boolean {
  const { sinceMs = 0, backAfterMs } = outages.findLast((each) => each.id === id) ?? {};
  return backAfterMs !== undefined && nowMs - sinceMs - backAfterMs < REJOIN_MS;
}

/** The application's notice may say that writes are switched off. */
function continuing({ own, writes }: HealthContext, separator: string): string {
  return own ? "" : `${separator}${writes} continue`;
}

/**
 * Marks the processes with an ongoing outage as down and as leading no shard, and the nodes that are
 * rejoining as slow. The supervisor notices a failure, and its end, before the status shows it.
 */
function withOutages(status: Observed, context: HealthContext): Observed {
  const { nodes, shards, services = [], backgroundProcesses = [] } = status;
  const away = awayOf(context).map(({ id }) => id);
  const others = away.filter((id) => ![...nodes, ...services].some((known) => known.id === id));
  return {
    ...status,
    nodes: nodes.map((node) => {
      if (away.includes(node.id)) return { ...node, state: "down" };
      const isLate = node.state === "down" && isRejoining(node.id, context);
      return isLate ? { ...node, state: "up", isSlow: true } : node;
    }),
    services: services.map((each) => (away.includes(each.id) ? { ...each, state: "down" } : each)),
    shards: shards.map(({ leader, ...shard }) =>
      leader === undefined || away.includes(leader) ? shard : { ...shard, leader },
    ),
    backgroundProcesses: [
      ...backgroundProcesses.filter(({ id }) => !others.includes(id)),
      ...others.map((id) => ({ id, state: "down" })),
    ],
  };
}

type Wording = readonly [headline: string, explanation: string];

function describe(problem: Problem, seen: Observed, votes: Votes, context: HealthContext): Wording {
  const { kind, subjects } = problem;
  if (kind === "no-majority") return describeNoMajority(votes, context);
  if (kind === "no-leader") return describeNoLeader(subjects, context);
  if (kind === "no-instance") return describeNoInstance(subjects, seen);
  if (kind === "nodes-down") return describeNodesDown(subjects, seen, votes, context);
  if (kind === "slow" || kind === "reported") return describeLagging(problem, seen, context);
  if (kind !== "out-of-service") return describeProblem(problem, seen);
  return describeInstancesDown(subjects, seen) ?? describeBackgroundDown(subjects, context);
}

/** A rejoining node explains only its own problems, and the lines of other nodes that name it. */
function describeLagging(problem: Problem, seen: Observed, context: HealthContext): Wording {
  const back = seen.nodes.map(({ id }) => id).filter((id) => isRejoining(id, context));
  const namedIn = (line: string): string[] =>
    line.split(/[^\w-]+/).filter((id) => back.includes(id));
  const subjects = problem.subjects.filter((id) => !back.includes(id));
  const details = problem.details?.filter((line) => namedIn(line).length === 0);
  if (subjects.length > 0 && details?.length !== 0) {
    return describeProblem({ ...problem, subjects, ...(details && { details }) }, seen);
  }
  const rejoining = subjects.length === 0 ? problem.subjects : problem.details!.flatMap(namedIn);
  return [
    `${subjectOf([...new Set(rejoining)])} rejoining`,
    "Reconnecting and catching up takes a few seconds.",
  ];
}

function describeNoMajority({ voters, missing }: Votes, { writes }: HealthContext): Wording {
  const majority = majorityOf(voters);
  const up = voters.length - missing.length;
  const count =
    up === 0
      ? "No node is up."
      : `Only ${up} of ${voters.length} nodes ${up === 1 ? "is" : "are"} up, which is not a majority.`;
  return [
    `${subjectOf(missing)} down: no ${writes} are accepted`,
    `${count} ` +
      `Acknowledged ${writes} are safe, but new ones cannot be committed. ` +
      `The cluster resumes when ${majority} ${majority === 1 ? "node is" : "nodes are"} up.`,
  ];
}

/** A cause is known only for a group whose last leader is still away. */
function describeNoLeader(names: readonly string[], context: HealthContext): Wording {
  const causes = awayOf(context).flatMap(({ id, cause, led }) => {
    const groups = led.filter(({ group, by }) => !by && names.includes(group));
    if (groups.length === 0) return [];
    return `The previous leader of ${listed(groups.map(({ group }) => group))}, ${id}, ${cause}. `;
  });
  return [
    `${subjectOf(names)} electing ${names.length > 1 ? "new leaders" : "a new leader"}`,
    `${causes.join("")}An election takes about half a second. Pending ${context.writes} wait for it and are applied once.`,
  ];
}

function describeNodesDown(
  down: readonly string[],
  { nodes, change }: Observed,
  votes: Votes,
  context: HealthContext,
): Wording {
  const outages = awayOf(context).filter(({ id }) => down.includes(id));
  const last = outages.at(-1);
  const explained = change ? [] : outages.filter((outage) => describeRecovery(outage));
  const others = down.filter((id) => explained.every((outage) => outage.id !== id));
  return [
    (last && describeSuccession(last)) ?? `${subjectOf(down)} down${continuing(context, ": ")}`,
    [
      describeMajority(votes, context),
      ...explained.map(describeRecovery),
      ...(others.length > 0 ? [remedyForNodes(others, nodes, change)] : []),
    ].join(" "),
  ];
}

function describeMajority(votes: Votes, context: HealthContext): string {
  const spare = spareVotes(votes);
  if (spare < 0) return "This gateway reaches no majority, but the nodes still have a leader.";
  const { voters, missing } = votes;
  const stopped = context.own ? "all writes" : "them";
  return (
    `${voters.length - missing.length} of ${voters.length} nodes are a majority${continuing(context, ", so ")}` +
    (spare > 0 ? `, and ${spare} more may fail.` : `, but another failure would stop ${stopped}.`)
  );
}

/** Returns text such as "n3 took over from n1 after 0.9 s", if another node has been elected. */
function describeSuccession({ id, led }: Outage): string | undefined {
  const successions = led.flatMap(({ by }) => (by && by.leader !== id ? by : []));
  if (successions.length === 0) return undefined;
  const leaders = listed([...new Set(successions.map(({ leader }) => leader))]);
  const lastMs = Math.max(...successions.map(({ afterMs }) => afterMs));
  return `${leaders} took over from ${id} after ${seconds(lastMs)}`;
}

function describeRecovery({ id, cause }: Outage): string | undefined {
  if (cause === "is paused") return `${id} is paused. When it resumes, it will catch up.`;
  if (cause === "is paused and cut off") {
    return `${id} is paused and cut off. It returns when it is resumed and reconnected.`;
  }
  if (cause === "is cut off") {
    return `${id} is cut off: it runs, but cannot reach the other nodes or commit anything.`;
  }
  // Only a local supervisor sees an exit. Nothing may be restarting a node that is merely silent.
  return /^(was killed|exited)/.test(cause)
    ? `${id} is being restarted and will catch up.`
    : undefined;
}

function describeNoInstance(names: readonly string[], { services = [] }: Observed): Wording {
  return [
    services.some(({ state }) => state === "healthy")
      ? `No instance of ${listed(names)} is healthy`
      : "No service is healthy",
    "Registered instances still get requests, in case the health checks are wrong.",
  ];
}

/** Returns undefined if none of `ids` is an instance of a service. */
function describeInstancesDown(
  ids: readonly string[],
  { services = [] }: Observed,
): Wording | undefined {
  const away = services.filter(({ id }) => ids.includes(id));
  if (away.length === 0) return undefined;
  const affected = new Set(away.map(({ service }) => service));
  const left = services.filter((each) => affected.has(each.service) && each.state === "healthy");
  return [
    `${subjectOf(away.map(({ id }) => id))} out of the rotation`,
    `${left.length === 1 ? "The other one gets" : `The other ${left.length} get`} all requests. ` +
      "Requests in flight are retried where that is safe. Services are stateless, so no data is lost.",
  ];
}

/** Describes an outage of background processes. Those on other machines have no recorded cause. */
function describeBackgroundDown(ids: readonly string[], context: HealthContext): Wording {
  const outage = awayOf(context).findLast(({ id }) => ids.includes(id));
  return [
    `${outage ? `${outage.id} ${outage.cause}` : `${subjectOf(ids)} down`}${continuing(context, ": ")}`,
    "The work of a background process waits until it returns, unless another instance takes over.",
  ];
}

function summarizeAlerts([first, ...more]: readonly Alert[]): HealthSummary | undefined {
  if (!first) return undefined;
  const others = more.length === 0 ? "" : ` ${more.length} more below.`;
  return {
    level: "warning",
    headline: "All processes are up, but an alert is firing",
    explanation: `${first.text}.${others}`,
  };
}

function summarizeHealthy(
  votes: Votes,
  planned: readonly string[],
  { outages, writes }: HealthContext,
): HealthSummary {
  const { voters } = votes;
  const spare = spareVotes(votes);
  const last = outages.at(-1);
  const succession = last && describeSuccession(last);
  const back = `, and ${last?.id} was back after ${seconds(last?.backAfterMs ?? 0)}. `;
  const well = last ? "All is well again" : "All is well";
  return {
    level: "good",
    headline: planned.length > 0 ? `All is well: ${planned.join(", ")}` : well,
    explanation:
      (succession ? succession + back : "") +
      (spare <= 0
        ? `No ${writes} are accepted while a node is down. Run three nodes to tolerate a failure.`
        : `Acknowledged ${writes} are stored on at least ${majorityOf(voters)} of ${voters.length} nodes, ` +
          `so any ${spare === 1 ? "one" : spare} of them may fail.`),
  };
}
