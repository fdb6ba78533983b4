import type { SimulationTarget } from "@quorate/simulation";
import { topicsTarget } from "@quorate/test-kit/topics-target";
import { zabConsensus } from "../src/consensus.ts";

const target: SimulationTarget = topicsTarget("zab-topics", zabConsensus);

export default target;
