import type { SimulationTarget } from "@quorate/simulation";
import { historyTarget } from "@quorate/test-kit/history-target";
import { zabConsensus } from "../src/consensus.ts";

const target: SimulationTarget = historyTarget("zab-history", zabConsensus);

export default target;
