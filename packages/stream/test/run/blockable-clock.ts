import type { Clock } from "@quorate/runtime";
import { VirtualClock } from "@quorate/runtime/testing";

/** A virtual clock that a synchronous callback can advance. */
export class BlockableClock implements Clock {
  readonly timers: VirtualClock = new VirtualClock();
  blockedMs = 0;
  now = (): number => this.timers.now() + this.blockedMs;
  wallTime = (): number => this.timers.wallTime() + this.blockedMs;
  setTimer: Clock["setTimer"] = (delayMs, callback) => this.timers.setTimer(delayMs, callback);
}
