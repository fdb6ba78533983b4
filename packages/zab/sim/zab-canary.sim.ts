import type { SimulationTarget } from "@quorate/simulation";
import { canaryTarget } from "@quorate/test-kit/canary-target";
import { zabConsensus } from "../src/consensus.ts";

const target: SimulationTarget = canaryTarget("zab-canary", zabConsensus);

export default target;
