// The cluster that the writer and the test start. Only the writer chooses an algorithm.
import { defineCluster } from "@quorate/cluster/app";

const configure = (start) => ({ ...start, shards: ["a"], replication: "paxos" });

export const app = await defineCluster({
  name: "algorithms",
  program: import.meta.url,
  stores: ["a"],
  ...(process.env.CHOOSES_PAXOS && { node: async () => ({ configure }) }),
});
