/**
 * A node: one replica of every shard. A replica is a kv state machine behind a Raft or Paxos log,
 * and all logs of a node share its TCP transport.
 *
 * `@quorate/cluster` opens the data directory, creates the logs, serves the stores to clients, and
 * handles membership changes and repairs. The recipe's `raft.ts` and `paxos.ts` show such logs.
 */
import type { NodeWiring } from "@quorate/cluster/app";
import { type NodeOptions, type NodeStart } from "@quorate/cluster/nodes";
import {
  countStoredOrders,
  type FeatureConfig,
  featureRules,
  FEATURES,
} from "@quorate/food-ordering/internal";
import { createTcpTransport } from "@quorate/transport/tcp";
import { loadRing, shardNames } from "./routing.ts";
import { CARTS, type OrderSettings } from "./settings.ts";

/** The transport gets the node's name and address, its peers and, on several machines, TLS files. */
export const ORDER_NODE: NodeWiring<OrderSettings> = {
  createTransport: createTcpTransport,
  configure: orderNode,
};

/** Returns the options of a node whose shards hold orders. */
export function orderNode(
  start: NodeStart,
  { ring, queue, consensus = "raft" }: OrderSettings,
): NodeOptions<FeatureConfig> {
  const shards = shardNames(loadRing(ring));
  return {
    ...start,
    shards,
    replication: consensus,
    // Feature switches live in a Paxos register, so they work while the shards have no leader.
    config: featureRules(FEATURES, shards, start.voters),
    count: countStoredOrders,
    leaderless: [CARTS],
    files: true,
    queue,
  };
}
