import type { StartWork } from "@quorate/bench";
import { onStore } from "./on-store.ts";

/** A client publishes values to a topic. */
const start: StartWork = onStore("queue");
export default start;
