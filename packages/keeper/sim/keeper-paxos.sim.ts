import { paxosConsensus } from "@quorate/paxos/log";
import type { SimulationTarget } from "@quorate/simulation";
import { keeperTarget } from "./keeper-target.ts";

const target: SimulationTarget = keeperTarget("keeper-paxos", paxosConsensus);

export default target;
