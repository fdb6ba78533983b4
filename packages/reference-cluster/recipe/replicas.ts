// A node: one replica of each store, and of the one that holds the cluster's locks.
import type { ConfigureNode } from "quorate/cluster/app";
import { paxosLog } from "./paxos.ts";
import { raftLog } from "./raft.ts";
import { STORES } from "./stores.ts";

export const configure: ConfigureNode<object> = (start) => ({
  ...start,
  shards: STORES,
  replication: "raft", // Gives each log its own directory. By default, they share one.
  createLog(replica) {
    // Both logs have the same interface, so no other file knows which one a shard uses. One
    // algorithm is enough for your application. Choose before the first start: it owns the data.
    return replica.name === "b" ? paxosLog(replica) : raftLog(replica);
  },
});
