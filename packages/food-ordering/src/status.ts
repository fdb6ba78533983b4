import type {
  ClusterStatus as AnyClusterStatus,
  NodeReport as AnyNodeReport,
  NodeStatus as AnyNodeStatus,
  ShardReport as AnyShardReport,
  ShardStatus as AnyShardStatus,
} from "@quorate/cluster/nodes";
import type { ServiceStatus } from "@quorate/cluster/services";
import type { StreamerStatus } from "./live/report.ts";

/** The part of a hash ring that the status needs. */
export interface RingShares {
  /** Returns each shard's fraction of the hash space, by shard name. */
  shares(): ReadonlyMap<string, number>;
}

/** What a shard has beside its keys. */
export interface OrderCount extends Record<string, number> {
  readonly orders: number;
}

/** What a node says of itself. */
export type NodeReport = AnyNodeReport<OrderCount>;
/** A node's member of a shard. */
export type ShardReport = AnyShardReport<OrderCount>;
/** The state of a shard at one moment: equal on all replicas that have applied the same index. */
export type StateReport = ShardReport["state"];

/** The cluster as its nodes report it at this moment. */
export interface ClusterStatus extends Omit<AnyClusterStatus, "shards" | "nodes"> {
  readonly shards: readonly ShardStatus[];
  readonly nodes: readonly NodeStatus[];
  readonly services: readonly ServiceStatus[];
  /** Of the process that counts orders; absent without one. */
  readonly live?: StreamerStatus;
}

/** A node at this moment. */
export type NodeStatus = AnyNodeStatus<OrderCount>;

/** A shard as its replicas report it at this moment. */
export interface ShardStatus extends Omit<AnyShardStatus, "state"> {
  /** Of the replica that has applied most, as are the keys. */
  readonly orders: number;
  /** With those of the merchants' lists and of idempotency. */
  readonly keys: number;
  /** Of all hashes, those that the ring gives to this shard: 0 to 1. */
  readonly shareOfRing: number;
  /** Of all orders, those that are here: 0 to 1; 0 when there is none. */
  readonly shareOfOrders: number;
}

/** How many orders each has, and how evenly they are spread. */
export function shardStatuses(
  ring: RingShares,
  seen: readonly AnyShardStatus<OrderCount>[],
): ShardStatus[] {
  const shares = ring.shares();
  const all = seen.reduce((sum, { state }) => sum + (state?.orders ?? 0), 0);
  return seen.map(({ state, ...shard }) => {
    const { orders = 0, keys = 0 } = state ?? {};
    const shareOfOrders = all === 0 ? 0 : orders / all;
    return { ...shard, orders, keys, shareOfRing: shares.get(shard.name) ?? 0, shareOfOrders };
  });
}
