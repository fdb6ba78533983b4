/**
 * A node: one replica of every shard. A replica is a kv state machine behind a Raft or Paxos log,
 * and all logs of a node share its TCP transport.
 *
 * `@quorate/cluster` opens the data directory, starts the transport and the logs that are created
 * here, serves the stores to clients, and handles membership changes and repairs.
 */
import type { NodeWiring } from "@quorate/cluster/app";
import {
  type FeatureConfig,
  featureRules,
  type LogContext,
  type NodeOptions,
  type NodeStart,
  type ShardNode,
} from "@quorate/cluster/nodes";
import { countStoredOrders, FEATURES } from "@quorate/food-ordering";
import { createPaxosLog, LogWalStorage } from "@quorate/paxos/log";
import { createRaftNode, WalStorage } from "@quorate/raft";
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
    createLog,
    // Feature switches live in a Paxos register, so they work while the shards have no leader.
    config: featureRules(FEATURES, shards, start.voters),
    count: countStoredOrders,
    leaderless: [CARTS],
    files: true,
    queue,
  };
}

/**
 * Creates the replicated log of one shard. Raft and Paxos take the same three dependencies: the
 * transport to the other replicas, the state machine that applies committed entries, and storage.
 */
function createLog(context: LogContext): ShardNode {
  const { replication, transport, machine, fileSystem, host, options } = context;
  if (replication === "paxos") {
    const storage = new LogWalStorage(options.paxosStorage, fileSystem);
    return createPaxosLog(options.paxos, { transport, machine, storage });
  }
  // The groups of a RaftHost share one write-ahead log, so one disk sync serves all shards.
  if (host) return host.createNode(options.hosted, machine);
  // Older data directories have a separate write-ahead log for each shard.
  const storage = new WalStorage(options.raftStorage, fileSystem);
  return createRaftNode(options.raft, { transport, machine, storage });
}
