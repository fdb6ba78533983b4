import { type Clock, systemClock } from "@quorate/runtime";
import { createListener, dial } from "./sockets.ts";

/** The sockets, event loop and memory of the process. The simulation replaces them. */
export interface Platform {
  readonly dial: typeof dial;
  readonly createListener: typeof createListener;
  /** Calls `work` after the I/O callbacks of the event loop. */
  setImmediate(work: () => void): void;
  /** The time in which sockets make progress, even if the transport's own clock stands still. */
  readonly clock: Clock;
  /** Limit on the chunks in all inboxes of a transport. Beyond it, sockets are paused. */
  readonly maxReadAheadBytes: number;
}

export const NODE_PLATFORM: Platform = {
  dial,
  createListener,
  setImmediate: (work) => void setImmediate(work),
  clock: systemClock,
  maxReadAheadBytes: 32 * 1_024 * 1_024,
};
