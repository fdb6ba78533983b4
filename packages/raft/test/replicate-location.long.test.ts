import { sharedLocationCases } from "@quorate/test-kit/shared-location-cases";
import { raftConsensus } from "../src/consensus.ts";

sharedLocationCases(raftConsensus);
