import type { SimulationTarget } from "@quorate/simulation";
import { lateMessagesTarget } from "@quorate/test-kit/explorer";
import { exploredRaft } from "./explored-raft.ts";

/** The core on three to seven nodes, with messages that arrive several elections late. */
const target: SimulationTarget = lateMessagesTarget("raft-late", exploredRaft);

export default target;
