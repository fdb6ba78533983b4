import type { StartWork } from "@quorate/bench";
import { onClient } from "./on-client.ts";

/** A client puts orders into a Map. */
const start: StartWork = onClient("action");
export default start;
