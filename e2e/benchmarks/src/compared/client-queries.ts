import type { StartWork } from "@quorate/bench";
import { onClient } from "./on-client.ts";

/** A client reads orders from a Map. */
const start: StartWork = onClient("query");
export default start;
