import type { SimulationTarget } from "@quorate/simulation";
import { diskLossTarget } from "@quorate/test-kit/ledger";
import { raftConsensus } from "../src/consensus.ts";

/** Raft members that lose parts of their data, or start with parts of other data. */
const target: SimulationTarget = diskLossTarget("raft-disk-loss", raftConsensus);

export default target;
