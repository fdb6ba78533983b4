import type { Clock } from "@quorate/runtime";

/**
 * Log time, which the leader stamps on entries. It continues from the latest time in the log and
 * advances with the leader's monotonic clock. A jump of the wall clock therefore expires no
 * session, and log time stands still while there is no leader.
 *
 * Source: D. Ongaro, "Consensus: Bridging Theory and Practice" (2014), §6.3, "cluster time".
 */
export class LogClock {
  readonly #clock: Clock;
  #offsetMs = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.resumeFrom(0);
  }

  /** The current log time, in ms. */
  now(): number {
    return this.#offsetMs + this.#clock.now();
  }

  /** Call when this node becomes leader, with the latest time in the log. */
  resumeFrom(timeMs: number): void {
    this.#offsetMs = timeMs - this.#clock.now();
  }
}
