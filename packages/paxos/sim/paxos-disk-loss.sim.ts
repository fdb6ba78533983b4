import type { SimulationTarget } from "@quorate/simulation";
import { diskLossTarget } from "@quorate/test-kit/ledger";
import { paxosConsensus } from "../src/log/consensus.ts";

/** Multi-Paxos members that lose parts of their data, or start with parts of other data. */
const target: SimulationTarget = diskLossTarget("paxos-disk-loss", paxosConsensus);

export default target;
