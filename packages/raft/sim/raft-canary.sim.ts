import type { SimulationTarget } from "@quorate/simulation";
import { canaryTarget } from "@quorate/test-kit/canary-target";
import { raftConsensus } from "../src/consensus.ts";

const target: SimulationTarget = canaryTarget("raft-canary", raftConsensus);

export default target;
