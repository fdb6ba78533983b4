import type { Transport } from "@quorate/transport";
import type { SupervisedProcess } from "../supervisor/supervised-process.ts";
import { damagesInWords, damagesOf, type NodeDamage } from "./node-parts.ts";
import { askNodeReport, type NodeReport, type Numbers, type ShardReport } from "./node-report.ts";

/** What is known of a node's process, on this machine or another. */
export type NodeProcess = Pick<
  SupervisedProcess,
  "id" | "pid" | "isUp" | "restarts" | "lastWords" | "halted"
>;

/** A node at this moment. */
export interface NodeStatus<N extends Numbers = Numbers> {
  readonly id: string;
  /** Down: its process does not run, or does not answer. */
  readonly state: "up" | "down";
  readonly pid: number | undefined;
  readonly restarts: number;
  /** Why it is down, as far as is known. */
  readonly reason?: string;
  /** What has to be repaired before it can start again; absent when nothing has. */
  readonly damages?: readonly NodeDamage[];
  readonly report?: NodeReport<N>;
}

/** A shard as its replicas report it at this moment. */
export interface ShardStatus<N extends Numbers = Numbers> {
  readonly name: string;
  /** Who leads in the highest term that any replica reports; absent when nobody does. */
  readonly leader?: string;
  readonly term: number;
  readonly commitIndex: number;
  /** Of the replica that has applied most; absent when none answers. */
  readonly state?: ShardReport<N>["state"];
}

const REPORT_TIMEOUT_MS = 500;

/**
 * Asks all nodes at once; takes half a second at most.
 *
 * @internal
 */
export function askNodes<N extends Numbers = Numbers>(
  transport: Transport,
  processes: readonly NodeProcess[],
): Promise<NodeStatus<N>[]> {
  return Promise.all(processes.map((process) => askNode<N>(transport, process)));
}

async function askNode<N extends Numbers>(
  transport: Transport,
  process: NodeProcess,
): Promise<NodeStatus<N>> {
  const { id, pid, restarts, lastWords: reason = "its process is starting" } = process;
  const known = { id, pid, restarts };
  if (!process.isUp) {
    const damages = damagesOf(process);
    if (damages.length === 0) return { ...known, state: "down", reason };
    return { ...known, state: "down", reason: damagesInWords(damages), damages };
  }
  try {
    const report = await askNodeReport<N>(transport, id, REPORT_TIMEOUT_MS);
    return { ...known, state: "up", report };
  } catch (error) {
    return { ...known, state: "down", reason: (error as Error).message };
  }
}

/**
 * The shards of these names, by what the nodes say of them.
 *
 * @internal
 */
export function shardsOf<N extends Numbers = Numbers>(
  nodes: readonly Pick<NodeStatus<N>, "report">[],
  names: readonly string[],
): ShardStatus<N>[] {
  return names.map((name) => {
    const all = nodes.flatMap(({ report }) => report?.shards ?? []);
    const replicas = all.filter((shard) => shard.name === name);
    const logs = replicas.map(({ log }) => log);
    const term = Math.max(0, ...logs.map((log) => log.term));
    const leader = logs.find((log) => log.role === "leader" && log.term === term)?.nodeId;
    const [state] = replicas
      .map((replica) => replica.state)
      .toSorted((a, b) => b.appliedIndex - a.appliedIndex);
    const commitIndex = Math.max(0, ...logs.map((log) => log.commitIndex));
    return {
      name,
      term,
      commitIndex,
      ...(leader !== undefined && { leader }),
      ...(state && { state }),
    };
  });
}
