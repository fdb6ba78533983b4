import type { StartWork } from "@quorate/bench";
import { onLeader } from "./on-leader.ts";

/** Commands of 256 bytes, with a counter as the state machine. */
const start: StartWork = onLeader("commits");
export default start;
