import type { FileFormat } from "@quorate/cluster/machines";

/** By which algorithm the replicas of a shard agree. */
export type Consensus = "raft" | "paxos";

export const CONSENSUS_NAMES: readonly Consensus[] = ["raft", "paxos"];

/** The processes of the order platform, by the tables of their file. */
export type Kind = "nodes" | "services" | "dispatchers" | "streamers" | "gateways";

/** What `cluster.toml` may say. */
export const FORMAT: FileFormat<Kind> = {
  kinds: {
    nodes: "peers",
    services: "peers",
    dispatchers: "nobody",
    streamers: "nobody",
    gateways: "public",
  },
  required: ["nodes", "services", "gateways"],
  settings: {
    shards: { type: "integer", minimum: 1, maximum: 16, description: "1 to 16" },
    queue: { type: "boolean", description: "true or false" },
    consensus: { enum: CONSENSUS_NAMES, description: `one of ${CONSENSUS_NAMES.join(", ")}` },
  },
};
