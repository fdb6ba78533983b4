import { operationCases } from "@quorate/test-kit/operation-cases";
import { raftConsensus, recoverRaft } from "../src/index.ts";

operationCases(raftConsensus, recoverRaft);
