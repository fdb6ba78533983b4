import type { SimulationTarget } from "@quorate/simulation";
import { historyTarget } from "@quorate/test-kit/history-target";
import { raftConsensus } from "../src/consensus.ts";

const target: SimulationTarget = historyTarget("raft-history", raftConsensus);

export default target;
