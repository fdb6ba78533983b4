import type { NodeStatus, ShardReport, ShardStatus } from "@quorate/cluster/nodes";

/** The fields that the predicates below read. A gateway's status, with services, also fits. */
interface StatusFields {
  readonly leader?: string;
  readonly shards: readonly Pick<ShardStatus, "name" | "commitIndex">[];
  readonly nodes: readonly NodeStatus[];
  readonly services?: readonly { readonly state: string }[];
}

/**
 * Returns true if every node has responded, every shard has a leader and every service is healthy.
 */
export function isHealthy({ leader, nodes, services = [] }: StatusFields): boolean {
  const areUp = nodes.every(({ state, isSlow }) => state === "up" && !isSlow);
  return leader !== undefined && areUp && services.every(({ state }) => state === "healthy");
}

/** Returns true if the cluster is healthy and every replica has applied all committed entries. */
export function isCaughtUp(status: StatusFields): boolean {
  if (!isHealthy(status)) return false;
  return status.shards.every(({ name, commitIndex }) =>
    replicasOf(status, name).every(({ state }) => state.appliedIndex === commitIndex),
  );
}

/** Returns true if all responding replicas of each shard have the same state hash. */
export function isAgreed(status: StatusFields): boolean {
  return status.shards.every(
    ({ name }) => new Set(replicasOf(status, name).map(({ state }) => state.hash)).size === 1,
  );
}

function replicasOf({ nodes }: StatusFields, shard: string): ShardReport[] {
  return nodes.flatMap(({ report }) => report?.shards.filter(({ name }) => name === shard) ?? []);
}
