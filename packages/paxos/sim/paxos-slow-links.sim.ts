import type { SimulationTarget } from "@quorate/simulation";
import { slowLinksTarget } from "@quorate/test-kit/slow-links-target";
import { paxosConsensus } from "../src/log/consensus.ts";

const target: SimulationTarget = slowLinksTarget("paxos-slow-links", paxosConsensus);

export default target;
