import type { StartWork } from "@quorate/bench";
import { onStore } from "./on-store.ts";

/** A client puts strings into a Map. */
const start: StartWork = onStore("replicate");
export default start;
