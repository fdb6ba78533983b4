import type { SimulationTarget } from "@quorate/simulation";
import { lateMessagesTarget } from "@quorate/test-kit/explorer";
import { exploredLog } from "./explored-log.ts";

/** The log's core on three to seven nodes, with messages that arrive several elections late. */
const target: SimulationTarget = lateMessagesTarget("log-late", exploredLog);

export default target;
