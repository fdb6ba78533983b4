import type { Consensus } from "@quorate/replication/member";
import { createRaftNode } from "./driver/create-raft-node.ts";
import { WalStorage } from "./storage/wal-storage.ts";

/** Selects Raft in `startMember` and `startKvNode`. */
export const raftConsensus: Consensus = {
  name: "raft",
  createNode({ directory, initialVoters, joined, log }, { fileSystem, ...dependencies }) {
    const { transport, random } = dependencies;
    const voters = joined?.voters ?? initialVoters;
    const owner = { directory, voters, nodeId: transport.nodeId };
    const storage = new WalStorage(owner, fileSystem, random);
    const options = { ...log, directory, voters, ...(joined && { bootstrap: !joined.isComplete }) };
    return createRaftNode(options, { ...dependencies, storage });
  },
};
