import { pause as pauseOnClock, systemClock } from "@quorate/runtime";

/** Resolves after `ms` milliseconds, or immediately when `signal` aborts. */
export function pause(ms: number, signal: AbortSignal): Promise<void> {
  return pauseOnClock(systemClock, ms, [signal]);
}
