import timers from "node:timers";
import { type Clock, systemClock } from "@quorate/runtime";

/** Read on load, because fake timers replace the global, and some also this module's export. */
const { setImmediate } = timers;

/**
 * Calls `work` after the other I/O callbacks of this turn of the event loop, such as the requests of
 * an HTTP server. On a virtual clock, a turn consists of the events that are due at one instant.
 */
export function atEndOfTurn(clock: Clock, work: () => void): void {
  if (clock === systemClock) setImmediate(work);
  else clock.setTimer(0, work);
}
