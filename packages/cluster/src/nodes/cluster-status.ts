import type { Transport } from "@quorate/transport";
import { environmentOf } from "./environment.ts";
import type { PendingChange } from "./member-changes.ts";
import type { Numbers } from "./node-report.ts";
import {
  fetchNodeStatuses,
  hasBeenUp,
  type NodeProcess,
  type NodeStatus,
  type ShardStatus,
  shardsOf,
} from "./node-status.ts";

/** A snapshot of a cluster's nodes and shards. */
export interface ClusterStatus<N extends Numbers = Numbers> {
  /** The node that leads the most shards. Absent while any shard has no leader. */
  readonly leader?: string;
  /** The highest term of any shard. */
  readonly term: number;
  readonly shards: ShardStatus<N>[];
  readonly nodes: NodeStatus<N>[];
  /** The membership change that is in progress or interrupted. */
  readonly change?: PendingChange;
}

/** Queries all nodes concurrently. See `fetchNodeStatuses` for the time it takes. */
export async function fetchClusterStatus<N extends Numbers = Numbers>(
  transport: Transport,
  processes: readonly NodeProcess[],
  names: readonly string[],
  change?: PendingChange,
): Promise<ClusterStatus<N>> {
  const all = await fetchNodeStatuses<N>(transport, processes, environmentOf(transport).clock);
  const nodes = all.map((node, at): NodeStatus<N> => {
    const isAwaited = node.id === change?.joins && !hasBeenUp(processes[at]!);
    return isAwaited ? { ...node, isAwaited } : node;
  });
  const shards = shardsOf(nodes, names);
  const [first] = countLeaders(shards);
  const areAllLed = shards.every(({ leader }) => leader !== undefined);
  return {
    ...(first && areAllLed && { leader: first[0] }),
    term: Math.max(0, ...shards.map(({ term }) => term)),
    shards,
    nodes,
    ...(change && { change }),
  };
}

/** Counts the shards that each node leads, sorted by count (descending) and then by name. */
export function countLeaders(
  shards: readonly Pick<ShardStatus, "leader">[],
): [nodeId: string, shards: number][] {
  const counts = new Map<string, number>();
  for (const { leader } of shards) {
    if (leader !== undefined) counts.set(leader, (counts.get(leader) ?? 0) + 1);
  }
  return [...counts].toSorted(([a, n], [b, m]) => m - n || (a < b ? -1 : 1));
}
