import type { SimulationTarget } from "@quorate/simulation";
import { identityTarget } from "@quorate/test-kit/ledger";
import { createRaftNode, recoverRaft, WalStorage } from "../src/index.ts";

/** Raft with wiped, foreign and recovered nodes. */
const target: SimulationTarget = identityTarget("raft-identity", {
  create({ name, clock, random, transport, fileSystem }, options, machine) {
    const { directory, voters } = options;
    const owner = { directory, nodeId: name, voters, segmentBytes: 16_384 };
    const storage = new WalStorage(owner, fileSystem, random);
    return createRaftNode(options, { transport, machine, storage, clock, random });
  },
  recover: ({ name, fileSystem, random }, directory) =>
    recoverRaft({ directory, nodeId: name }, { fileSystem, random }),
  joining: (name, voters) => ({
    voters: voters.filter((voter) => voter !== name),
    bootstrap: true,
  }),
});

export default target;
