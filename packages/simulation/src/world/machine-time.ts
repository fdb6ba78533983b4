import type { Clock, Timer } from "@quorate/runtime";
import type { Incarnation } from "./incarnation.ts";
import { checkTimer, roundUpToTick, type Scheduler } from "./scheduler.ts";

/** One node's hardware clock, derived from simulated time. Keeps running while the node is down. */
export class MachineTime {
  readonly #scheduler: Scheduler;
  #rate = 1;
  /** The simulated time at which this clock read `#baseMs`. It has run at `#rate` since then. */
  #sinceMs = 0;
  #baseMs = 0;
  #wallOffsetMs = 0;

  constructor(scheduler: Scheduler, startMs: number, rate: number) {
    this.#scheduler = scheduler;
    this.#baseMs = roundUpToTick(startMs);
    this.#rate = rate;
  }

  now(): number {
    return this.#baseMs + (this.#scheduler.now() - this.#sinceMs) * this.#rate;
  }

  wallTime(): number {
    return Math.round(this.now() + this.#wallOffsetMs);
  }

  /** Makes the clock run at `rate` times the speed of simulated time. */
  setRate(rate: number): void {
    this.#baseMs = this.now();
    this.#sinceMs = this.#scheduler.now();
    this.#rate = rate;
  }

  jumpWallTime(byMs: number): void {
    this.#wallOffsetMs += byMs;
  }

  /** The simulated time at which this clock has advanced by at least `delayMs`. */
  worldTimeAfter(delayMs: number): number {
    const target = this.now() + Math.max(0, delayMs);
    let atMs = roundUpToTick(this.#scheduler.now() + Math.max(0, delayMs) / this.#rate);
    // Floating-point rounding can leave the clock just short of `target`.
    while (this.#baseMs + (atMs - this.#sinceMs) * this.#rate < target) {
      // Far in the future, a fixed step is too small to change the number.
      atMs = roundUpToTick(atMs + Math.max(2e-4, Math.max(atMs, target) * Number.EPSILON));
    }
    return atMs;
  }
}

/** The `Clock` of one incarnation. Its timers never fire after the process dies. */
export class NodeClock implements Clock {
  readonly #time: MachineTime;
  readonly #scheduler: Scheduler;
  readonly #incarnation: Incarnation;

  constructor(time: MachineTime, scheduler: Scheduler, incarnation: Incarnation) {
    this.#time = time;
    this.#scheduler = scheduler;
    this.#incarnation = incarnation;
  }

  now(): number {
    return this.#time.now();
  }

  wallTime(): number {
    return this.#time.wallTime();
  }

  setTimer(delayMs: number, fire: () => void): Timer {
    checkTimer(delayMs, fire);
    let cancelled = false;
    // A timer that became due during a pause can still be cancelled before it fires.
    const due = (): void => {
      if (!cancelled) fire();
    };
    const event = this.#scheduler.at(this.#time.worldTimeAfter(delayMs), () =>
      this.#incarnation.enter(due),
    );
    return {
      cancel: () => {
        cancelled = true;
        event.run = undefined;
      },
    };
  }
}
