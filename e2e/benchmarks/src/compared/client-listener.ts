import type { StartWork } from "@quorate/bench";
import { onClient } from "./on-client.ts";

/** A client puts orders into a Map, and listens to each action. */
const start: StartWork = onClient("listened");
export default start;
