import type { StartWork } from "@quorate/bench";
import { onLeader } from "./on-leader.ts";

/** Calls of `replicate()` that each increment one entry of a Map. */
const start: StartWork = onLeader("calls");
export default start;
