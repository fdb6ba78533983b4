import type { Consensus } from "@quorate/replication/member";
import { createPaxosLog } from "./driver/create-paxos-log.ts";
import { LogWalStorage } from "./storage/log-wal-storage.ts";

/** Stored with the log, which cannot be opened with another value. */
const WINDOW = 4_096;

/** Selects Multi-Paxos in `startMember` and `startKvNode`. */
export const paxosConsensus: Consensus = {
  name: "paxos",
  createNode({ directory, initialVoters, joined, log }, { fileSystem, ...dependencies }) {
    const { transport, random } = dependencies;
    const shared = { directory, voters: initialVoters, window: WINDOW };
    const owner = { ...shared, nodeId: transport.nodeId, bootstrap: !joined };
    const storage = new LogWalStorage(owner, fileSystem, random);
    // A node that joins may reuse the address of an initial voter, but must not inherit its vote.
    const options = { ...log, ...shared, ...(joined && { bootstrap: false }) };
    return createPaxosLog(options, { ...dependencies, storage });
  },
};
