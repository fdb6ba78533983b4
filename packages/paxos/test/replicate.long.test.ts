import { replicateCases } from "@quorate/test-kit/replicate-cases";
import { paxosConsensus } from "../src/log/consensus.ts";

replicateCases(paxosConsensus);
