import type { SimulationTarget } from "@quorate/simulation";
import { replicateTarget } from "@quorate/test-kit/replicate-target";
import { paxosConsensus } from "../src/log/consensus.ts";

const target: SimulationTarget = replicateTarget("paxos-replicate", paxosConsensus);

export default target;
