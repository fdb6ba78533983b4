import type { StartWork } from "@quorate/bench";
import { onStore } from "./on-store.ts";

/** A client puts values into a key-value store. */
const start: StartWork = onStore("kv");
export default start;
