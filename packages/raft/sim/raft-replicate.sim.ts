import type { SimulationTarget } from "@quorate/simulation";
import { replicateTarget } from "@quorate/test-kit/replicate-target";
import { raftConsensus } from "../src/consensus.ts";

const target: SimulationTarget = replicateTarget("raft-replicate", raftConsensus);

export default target;
