import { historyCases } from "@quorate/test-kit/history-cases";
import { raftConsensus, recoverRaft } from "../src/index.ts";

historyCases(raftConsensus, recoverRaft);
