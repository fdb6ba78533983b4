import { historyCases } from "@quorate/test-kit/history-cases";
import { paxosConsensus, recoverPaxosLog } from "../src/log/index.ts";

historyCases(paxosConsensus, recoverPaxosLog);
