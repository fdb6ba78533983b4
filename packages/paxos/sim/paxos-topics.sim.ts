import type { SimulationTarget } from "@quorate/simulation";
import { topicsTarget } from "@quorate/test-kit/topics-target";
import { paxosConsensus } from "../src/log/consensus.ts";

const target: SimulationTarget = topicsTarget("paxos-topics", paxosConsensus);

export default target;
