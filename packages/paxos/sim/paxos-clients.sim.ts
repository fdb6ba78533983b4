import type { SimulationTarget } from "@quorate/simulation";
import { clientsTarget } from "@quorate/test-kit/clients-target";
import { paxosConsensus } from "../src/log/consensus.ts";

const target: SimulationTarget = clientsTarget("paxos-clients", paxosConsensus);

export default target;
