import type { SimulationTarget } from "@quorate/simulation";
import { identityTarget } from "@quorate/test-kit/ledger";
import { createPaxosLog, LogWalStorage, recoverPaxosLog } from "../src/log/index.ts";

const WINDOW = 8;

/** Multi-Paxos with wiped, foreign and recovered nodes. */
const target: SimulationTarget = identityTarget("paxos-identity", {
  pinsStorageIds: true,
  create({ name, clock, random, transport, fileSystem }, options, machine) {
    const { directory, voters, bootstrap = true } = options;
    const storage = new LogWalStorage(
      { directory, nodeId: name, voters, window: WINDOW, bootstrap, segmentBytes: 16_384 },
      fileSystem,
      random,
    );
    const dependencies = { transport, machine, storage, clock, random };
    return createPaxosLog({ ...options, window: WINDOW }, dependencies);
  },
  recover: ({ name, fileSystem, random }, directory) =>
    recoverPaxosLog({ directory, nodeId: name }, { fileSystem, random }),
  joining: (_name, voters) => ({ voters, bootstrap: false }),
});

export default target;
