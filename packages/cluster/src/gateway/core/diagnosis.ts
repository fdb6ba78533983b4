/** Decides what is wrong with a cluster, for `status`, the dashboard, the metrics and the alerts. */
import type { ClusterStatus } from "../../nodes/cluster-status.ts";
import type { NodeStatus, ShardStatus } from "../../nodes/node-status.ts";
import { partsWithoutLeader } from "../part-status.ts";
import { type ServiceInstance, unavailableServices } from "./availability.ts";
import { spareVotes, type Votes, votesOfLogs } from "./majority.ts";
import { listed } from "./outages.ts";

interface Process {
  readonly id: string;
  readonly state: string;
  readonly isRestarting?: boolean;
}

/** The fields of a cluster's status that a diagnosis reads. */
export interface Observed extends Pick<ClusterStatus, "change"> {
  readonly nodes: readonly NodeStatus[];
  readonly shards: readonly Pick<ShardStatus, "name" | "leader" | "size">[];
  readonly services?: readonly (Process & ServiceInstance)[];
  readonly backgroundProcesses?: readonly Process[];
}

/** The problems that make requests fail, from the worst to the mildest. */
const OUTAGES = ["no-majority", "no-leader", "no-instance", "full"] as const;

export interface Problem {
  readonly kind:
    | (typeof OUTAGES)[number]
    | "corrupt"
    | "change-stopped"
    | "nodes-down"
    | "slow"
    | "no-vote"
    | "out-of-service"
    | "reported";
  /** The nodes, processes, services or stores that have the problem. Never empty. */
  readonly subjects: readonly string[];
  /** For `no-vote`, the parts. For `reported`, the lines of the node's `explain`. */
  readonly details?: readonly string[];
}

export interface Diagnosis {
  /** From the worst to the mildest. The expected effects of a requested change are omitted. */
  readonly problems: readonly Problem[];
  /** The requested changes in progress, such as "n4 is joining". */
  readonly planned: readonly string[];
  /**
   * The nodes that should be up: all but a joining node that has yet to start, and a leaving node
   * that is down and has given up its votes.
   */
  readonly nodes: readonly NodeStatus[];
  /** The votes of the log that is closest to losing its majority. */
  readonly votes: Votes;
}

export function diagnose(status: Observed): Diagnosis {
  const { change, shards, services = [], backgroundProcesses = [] } = status;
  const logs = votesOfLogs(status.nodes);
  const nodes = status.nodes.filter((node) => !isAbsentAsPlanned(node, status, logs));
  const down = idsOf(nodes.filter(({ state }) => state === "down"));
  // The gateway may be unable to reach voters that are up, so a known leader overrules the count.
  const lacksMajority = (log: Votes): boolean => !log.isLed && spareVotes(log) < 0;
  // If no node reports a log, every node is assumed to be a voter.
  const votes = logs.find(lacksMajority) ??
    logs.toSorted((a, b) => spareVotes(a) - spareVotes(b))[0] ?? {
      voters: idsOf(nodes),
      missing: down,
      isLed: false,
    };
  const leaderless = [...shards, ...partsWithoutLeader(nodes)].filter(({ leader }) => !leader);
  const away = [
    ...services.filter(({ state }) => state !== "healthy"),
    ...backgroundProcesses.filter(({ state }) => state !== "up"),
  ];
  const restarting = [...services, ...backgroundProcesses].filter((each) => each.isRestarting);
  // A node that joins or leaves lacks votes and entries, and the others report that.
  const moving = [change?.joins, change?.leaves].flatMap((id) => id ?? []);
  const staying = nodes.filter(({ id }) => !moving.includes(id));
  const problems: Problem[] = [
    { kind: "no-majority", subjects: lacksMajority(votes) ? votes.missing : [] },
    { kind: "no-leader", subjects: leaderless.map(({ name }) => name) },
    { kind: "no-instance", subjects: unavailableServices(services) },
    { kind: "full", subjects: shards.filter(({ size }) => size?.isFull).map(({ name }) => name) },
    { kind: "corrupt", subjects: idsOf(nodes.filter(({ damages }) => damages?.length)) },
    { kind: "change-stopped", subjects: change?.failure === undefined ? [] : [change.what] },
    { kind: "nodes-down", subjects: down },
    { kind: "slow", subjects: idsOf(nodes.filter(({ isSlow }) => isSlow)) },
    ...staying.flatMap(findMissingVotes),
    { kind: "out-of-service", subjects: idsOf(away.filter((each) => !each.isRestarting)) },
    ...staying.flatMap((node) => findReportedProblems(node, idsOf(nodes), moving)),
  ];
  return {
    problems: problems.filter(({ subjects }) => subjects.length > 0),
    planned: [
      ...(change ? [change.what] : []),
      ...(restarting.length > 0 ? [`${subjectOf(idsOf(restarting))} restarting`] : []),
    ],
    nodes,
    votes,
  };
}

export function isOutage({ kind }: Problem): boolean {
  return OUTAGES.some((outage) => outage === kind);
}

/** Returns the subjects that have a problem of this kind. */
export function subjectsOf({ problems }: Diagnosis, kind: Problem["kind"]): readonly string[] {
  return problems.flatMap((problem) => (problem.kind === kind ? problem.subjects : []));
}

/** Returns "n1 is" or "n1 and n2 are". */
export function subjectOf(names: readonly string[]): string {
  return `${listed(names)} ${names.length === 1 ? "is" : "are"}`;
}

/** Whether a node is down because it is joining or leaving, and no log counts on its vote. */
function isAbsentAsPlanned(
  { id, state, isAwaited }: NodeStatus,
  { change }: Observed,
  logs: readonly Votes[],
): boolean {
  if (state === "up" || logs.some(({ voters }) => voters.includes(id))) return false;
  // If no node reports a log, nothing shows that the leaving node has given up its votes.
  return isAwaited === true || (id === change?.leaves && logs.length > 0);
}

function findMissingVotes({ id, report }: NodeStatus): Problem[] {
  const parts = report?.partsWithoutVote ?? [];
  return parts.length === 0 ? [] : [{ kind: "no-vote", subjects: [id], details: parts }];
}

/**
 * Selects the lines of a node's `explain` that describe a current problem: those that start with a
 * store's name and a colon, or with a node's ID. It omits lines about clients, whose disconnection
 * is normal, about past rejections, and about the nodes in `moving`, which are joining or leaving.
 */
function findReportedProblems(
  { id, report }: NodeStatus,
  nodeIds: readonly string[],
  moving: readonly string[],
): Problem[] {
  const isAbout = (line: string, node: string): boolean =>
    line.startsWith(`${node} `) && !line.startsWith(`${node} rejected `);
  const details = (report?.explain ?? [])
    .filter((line) => /^\S+: /.test(line) || nodeIds.some((node) => isAbout(line, node)))
    .filter((line) => !moving.some((node) => isAbout(line.replace(/^\S+: /, ""), node)));
  return details.length === 0 ? [] : [{ kind: "reported", subjects: [id], details }];
}

function idsOf(processes: readonly { readonly id: string }[]): string[] {
  return processes.map(({ id }) => id);
}
