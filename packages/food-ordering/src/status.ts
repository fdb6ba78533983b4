import type {
  ClusterStatus as AnyClusterStatus,
  NodeReport as AnyNodeReport,
  NodeStatus as AnyNodeStatus,
  ShardReport as AnyShardReport,
  ShardStatus as AnyShardStatus,
} from "@quorate/cluster/nodes";
import type { ServiceStatus } from "@quorate/cluster/app";
import type { StreamerStatus } from "./live/report.ts";

/** The part of a hash ring that the status needs. */
export interface RingShares {
  /** Returns each shard's fraction of the hash space, by shard name. */
  shares(): ReadonlyMap<string, number>;
}

/** The application's counts in a replica's report. */
export interface OrderCount extends Record<string, number> {
  readonly orders: number;
}

/** A node's report about itself. */
export type NodeReport = AnyNodeReport<OrderCount>;
/** A node's report about its replica of one shard. */
export type ShardReport = AnyShardReport<OrderCount>;
/** The state of a replica. It is equal on all replicas that have applied the same index. */
export type StateReport = ShardReport["state"];

/** The current status of the cluster. */
export interface ClusterStatus extends Omit<AnyClusterStatus, "shards" | "nodes"> {
  readonly shards: readonly ShardStatus[];
  readonly nodes: readonly NodeStatus[];
  readonly services: readonly ServiceStatus[];
  /** The status of the live pipeline's process. Absent if the cluster has none. */
  readonly live?: StreamerStatus;
}

/** The current status of a node. */
export type NodeStatus = AnyNodeStatus<OrderCount>;

/** The current status of a shard. */
export interface ShardStatus extends Omit<AnyShardStatus, "state"> {
  /** The number of orders in the most up-to-date replica. */
  readonly orders: number;
  /** The number of keys in that replica, including list entries and idempotency keys. */
  readonly keys: number;
  /** The shard's fraction of the hash space, from 0 to 1. */
  readonly shareOfRing: number;
  /** The shard's fraction of all orders, from 0 to 1. It is 0 if there are no orders. */
  readonly shareOfOrders: number;
}

/** Adds order counts and shares to the status of each shard. */
export function shardStatuses(
  ring: RingShares,
  shards: readonly AnyShardStatus<OrderCount>[],
): ShardStatus[] {
  const shares = ring.shares();
  const all = shards.reduce((sum, { state }) => sum + (state?.orders ?? 0), 0);
  return shards.map(({ state, ...shard }) => {
    const { orders = 0, keys = 0 } = state ?? {};
    const shareOfOrders = all === 0 ? 0 : orders / all;
    return { ...shard, orders, keys, shareOfRing: shares.get(shard.name) ?? 0, shareOfOrders };
  });
}
