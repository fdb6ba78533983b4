import type { SimulationTarget } from "@quorate/simulation";
import { lifecycleTarget } from "@quorate/test-kit/lifecycle-target";
import { paxosConsensus } from "../src/log/consensus.ts";
import { decodeMessage } from "../src/log/core/message-codec.ts";
import { recoverPaxosLog } from "../src/log/storage/recover-paxos-log.ts";

const target: SimulationTarget = lifecycleTarget(
  "paxos-lifecycle",
  paxosConsensus,
  recoverPaxosLog,
  (message) => "ballot" in decodeMessage(message)!,
);

export default target;
