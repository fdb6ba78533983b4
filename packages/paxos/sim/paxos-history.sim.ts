import type { SimulationTarget } from "@quorate/simulation";
import { historyTarget } from "@quorate/test-kit/history-target";
import { paxosConsensus } from "../src/log/consensus.ts";

const target: SimulationTarget = historyTarget("paxos-history", paxosConsensus);

export default target;
