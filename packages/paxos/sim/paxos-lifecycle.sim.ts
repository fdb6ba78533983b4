import type { SimulationTarget } from "@quorate/simulation";
import { lifecycleTarget } from "@quorate/test-kit/lifecycle-target";
import { paxosConsensus } from "../src/log/consensus.ts";
import { recoverPaxosLog } from "../src/log/storage/recover-paxos-log.ts";

const target: SimulationTarget = lifecycleTarget(
  "paxos-lifecycle",
  paxosConsensus,
  recoverPaxosLog,
);

export default target;
