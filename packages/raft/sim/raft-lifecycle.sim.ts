import type { SimulationTarget } from "@quorate/simulation";
import { lifecycleTarget } from "@quorate/test-kit/lifecycle-target";
import { raftConsensus } from "../src/consensus.ts";
import { recoverRaft } from "../src/storage/recover-raft.ts";

const target: SimulationTarget = lifecycleTarget("raft-lifecycle", raftConsensus, recoverRaft);

export default target;
