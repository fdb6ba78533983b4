import { operationCases } from "@quorate/test-kit/operation-cases";
import { paxosConsensus, recoverPaxosLog } from "../src/log/index.ts";

operationCases(paxosConsensus, recoverPaxosLog);
