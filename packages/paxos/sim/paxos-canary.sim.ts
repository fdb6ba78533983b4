import type { SimulationTarget } from "@quorate/simulation";
import { canaryTarget } from "@quorate/test-kit/canary-target";
import { paxosConsensus } from "../src/log/consensus.ts";

const target: SimulationTarget = canaryTarget("paxos-canary", paxosConsensus);

export default target;
