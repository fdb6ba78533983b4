import type { SimulationTarget } from "@quorate/simulation";
import { replicateTarget } from "@quorate/test-kit/replicate-target";
import { zabConsensus } from "../src/consensus.ts";

const target: SimulationTarget = replicateTarget("zab-replicate", zabConsensus);

export default target;
