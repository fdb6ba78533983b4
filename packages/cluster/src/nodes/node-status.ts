import { type Clock, pause, systemClock } from "@quorate/runtime";
import { messageOf } from "@quorate/runtime/options/internal";
import type { Transport } from "@quorate/transport";
import type { SupervisedProcess } from "../supervisor/supervised-process.ts";
import { describeDamages, damagesOf, type NodeDamage } from "./node-parts.ts";
import {
  fetchNodeReport,
  type NodeReport,
  type Numbers,
  type ShardReport,
  type StoreSize,
} from "./node-report.ts";

/** The state of a node's process, whether local or on another machine. */
export type NodeProcess = Pick<
  SupervisedProcess,
  "id" | "pid" | "isUp" | "restarts" | "downReason" | "halted"
> &
  Partial<Pick<SupervisedProcess, "requestedRestarts">>;

/** A snapshot of one node. */
export interface NodeStatus<N extends Numbers = Numbers> {
  readonly id: string;
  /** `down` if the process is not running, or has not responded for three seconds. */
  readonly state: "up" | "down";
  /** Set if the node is up but has not responded yet, so that `report` is its previous one. */
  readonly isSlow?: true;
  /** Set if the node is joining, and has not been up yet. */
  readonly isAwaited?: true;
  readonly pid: number | undefined;
  readonly restarts: number;
  /** How many of `restarts` followed a requested stop. Absent if none did. */
  readonly requestedRestarts?: number;
  /** Why the node is down, if known. */
  readonly reason?: string;
  /** Corruption that must be repaired before the node can start. Absent if there is none. */
  readonly damages?: readonly NodeDamage[];
  readonly report?: NodeReport<N>;
}

/** A snapshot of one shard, combined from the reports of its replicas. */
export interface ShardStatus<N extends Numbers = Numbers> {
  readonly name: string;
  /** The leader in the highest reported term. Absent if there is none. */
  readonly leader?: string;
  readonly term: number;
  readonly commitIndex: number;
  /** The state of the replica that has applied the most. Absent if none responded. */
  readonly state?: ShardReport<N>["state"];
  /** The size of the same replica. */
  readonly size?: StoreSize;
}

/** After this time, the previous result stands in for a node's report. */
const MAX_WAIT_MS = 500;
/** A node that leaves a request unanswered for this long is down. */
export const REPORT_TIMEOUT_MS = 3_000;

type ReportResult = { readonly report: NodeReport } | { readonly failure: string };

/** The latest result for each node, and the run of its process that was asked. */
const latest = new WeakMap<NodeProcess, ReportResult & { readonly restarts: number }>();

/**
 * Queries all nodes concurrently. Takes at most half a second, or three seconds for the first query
 * of a process.
 */
export function fetchNodeStatuses<N extends Numbers = Numbers>(
  transport: Transport,
  processes: readonly NodeProcess[],
  clock: Clock = systemClock,
): Promise<NodeStatus<N>[]> {
  const statuses = processes.map((process) => fetchNodeStatus(transport, process, clock));
  return Promise.all(statuses) as Promise<NodeStatus<N>[]>;
}

/** Whether `fetchNodeStatuses` has ever found this process up. */
export function hasBeenUp(process: NodeProcess): boolean {
  return latest.has(process);
}

async function fetchNodeStatus(
  transport: Transport,
  process: NodeProcess,
  clock: Clock,
): Promise<NodeStatus> {
  const result = process.isUp ? await reportOrPrevious(transport, process, clock) : undefined;
  const { id, pid, restarts, downReason: reason = "its process is starting" } = process;
  const { requestedRestarts = 0 } = process;
  const known = { id, pid, restarts, ...(requestedRestarts > 0 && { requestedRestarts }) };
  if (!result || !process.isUp) {
    const damages = damagesOf(process);
    if (damages.length === 0) return { ...known, state: "down", reason };
    return { ...known, state: "down", reason: describeDamages(damages), damages };
  }
  if ("failure" in result) return { ...known, state: "down", reason: result.failure };
  return { ...known, state: "up", ...result };
}

/** A slow request continues in the background, and later queries use its result. */
async function reportOrPrevious(
  transport: Transport,
  process: NodeProcess,
  clock: Clock,
): Promise<ReportResult & Pick<NodeStatus, "isSlow">> {
  const { id, restarts } = process;
  const before = latest.get(process);
  let fresh: ReportResult | undefined;
  const request = fetchNodeReport(transport, id, REPORT_TIMEOUT_MS)
    .then(
      (report) => ({ report }),
      (error: unknown) => ({ failure: messageOf(error) }),
    )
    .then((result) => {
      // A failure does not replace a result that has arrived since the request was sent.
      const isCurrent = "report" in result || latest.get(process) === before;
      if (isCurrent) latest.set(process, { ...result, restarts });
      return (fresh = result);
    });
  await pause(clock, MAX_WAIT_MS, [], request);
  const previous = latest.get(process);
  // A result from before a restart cannot stand in, so the first query of a run waits.
  if (fresh || previous?.restarts !== process.restarts) return request;
  return "report" in previous ? { report: previous.report, isSlow: true } : previous;
}

/** Returns the leader in the highest reported term, if it is one of these replicas. */
export function leaderOf(logs: readonly ShardReport["log"][]): string | undefined {
  const term = Math.max(0, ...logs.map((log) => log.term));
  // The leader's own report may be older than its election, which its followers then confirm.
  const named = new Set(logs.filter((log) => log.term === term).map((log) => log.leader));
  return logs.find((log) => (log.term === term ? log.role === "leader" : named.has(log.nodeId)))
    ?.nodeId;
}

/** Combines the nodes' reports into the status of each named shard. */
export function shardsOf<N extends Numbers = Numbers>(
  nodes: readonly Pick<NodeStatus<N>, "report">[],
  names: readonly string[],
): ShardStatus<N>[] {
  return names.map((name) => {
    const all = nodes.flatMap(({ report }) => report?.shards ?? []);
    const replicas = all.filter((shard) => shard.name === name);
    const logs = replicas.map(({ log }) => log);
    const term = Math.max(0, ...logs.map((log) => log.term));
    const leader = leaderOf(logs);
    const { state, size } =
      replicas.toSorted((a, b) => b.state.appliedIndex - a.state.appliedIndex)[0] ?? {};
    const commitIndex = Math.max(0, ...logs.map((log) => log.commitIndex));
    return {
      name,
      term,
      commitIndex,
      ...(leader !== undefined && { leader }),
      ...(state && { state }),
      ...(size && { size }),
    };
  });
}
