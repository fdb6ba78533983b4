import type { SimulationTarget } from "@quorate/simulation";
import { slowLinksTarget } from "@quorate/test-kit/slow-links-target";
import { raftConsensus } from "../src/consensus.ts";

const target: SimulationTarget = slowLinksTarget("raft-slow-links", raftConsensus);

export default target;
