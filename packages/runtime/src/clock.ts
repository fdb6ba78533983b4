import { is, type Rule } from "./options/rules.ts";

/** A source of time and timers. Inject it so that tests and simulations can control time. */
export interface Clock {
  /**
   * Monotonic time: fractional milliseconds since an arbitrary start. It never decreases and does
   * not follow changes to the system time. Use it for timeouts, leases and latencies.
   */
  now(): number;
  /** Milliseconds since 1970-01-01 UTC. It can jump in either direction, so use it for display. */
  wallTime(): number;
  /**
   * Calls `fire` once, after `delayMs` milliseconds, and never synchronously. A negative delay
   * counts as 0, and a timer of `Infinity` never fires. Errors thrown by `fire` are not caught.
   */
  setTimer(delayMs: number, fire: () => void): Timer;
}

/** A handle to a pending timer. */
export interface Timer {
  /** Prevents the timer from firing. Has no effect if it has already fired or been cancelled. */
  cancel(): void;
  /** Sets whether the timer keeps the process alive, as it does at first. Only real timers have it. */
  setKeepsAlive?(keepsAlive: boolean): void;
}

export const CLOCK: Rule = is.clock("setTimer");

/** Negative delays are accepted because callers subtract the time from a deadline. */
export const DELAY: Rule = {
  expected: "a number of milliseconds",
  accepts: (value) => typeof value === "number" && !Number.isNaN(value),
};
