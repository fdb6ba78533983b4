import type { SimulationTarget } from "@quorate/simulation";
import { topicsTarget } from "@quorate/test-kit/topics-target";
import { raftConsensus } from "../src/consensus.ts";

const target: SimulationTarget = topicsTarget("raft-topics", raftConsensus);

export default target;
