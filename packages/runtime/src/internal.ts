/** Shared with sibling packages only. Any release can change it. */
export { type Cancellation, sharedSignal, unlessAborted } from "./cancellation.ts";
export { LruMap } from "./lru-map.ts";
export { readChunks } from "./read-chunks.ts";
export { serialQueue } from "./serial-queue.ts";
export { stopListening } from "./stop-listening.ts";
export { renewed } from "./renewed.ts";
