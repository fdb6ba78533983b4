import type { SimulationTarget } from "@quorate/simulation";
import { clientsTarget } from "@quorate/test-kit/clients-target";
import { raftConsensus } from "../src/consensus.ts";

const target: SimulationTarget = clientsTarget("raft-clients", raftConsensus);

export default target;
