import { NODE_OPTION_RULES, validate } from "@quorate/replication/internal";
import type { Consensus } from "@quorate/replication/member";
import { createZabNode } from "./driver/create-zab-node.ts";
import { ZabStorage } from "./storage/zab-storage.ts";

/** Selects Zab in `startMember`, `startKvNode` and `startKeeper`. */
export const zabConsensus: Consensus = {
  name: "zab",
  createNode({ directory, initialVoters, joined, log }, { fileSystem, ...dependencies }) {
    const { transport, random } = dependencies;
    const options = {
      ...validate.options("log", log, NODE_OPTION_RULES),
      voters: joined?.voters ?? initialVoters,
      bootstrap: joined && !joined.isComplete,
    };
    const owner = { directory, nodeId: transport.nodeId, voters: options.voters };
    const storage = new ZabStorage(owner, fileSystem, random);
    return createZabNode(options, { storage, ...dependencies });
  },
};
