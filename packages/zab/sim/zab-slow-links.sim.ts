import type { SimulationTarget } from "@quorate/simulation";
import { slowLinksTarget } from "@quorate/test-kit/slow-links-target";
import { zabConsensus } from "../src/consensus.ts";

const target: SimulationTarget = slowLinksTarget("zab-slow-links", zabConsensus);

export default target;
