import { replicateCases } from "@quorate/test-kit/replicate-cases";
import { raftConsensus } from "../src/consensus.ts";

replicateCases(raftConsensus);
