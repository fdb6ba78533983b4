import type { Clock, Timer } from "@quorate/runtime";

/** The clock of a process that gets paused: `pause` advances the time without firing timers. */
export class PausedClock implements Clock {
  readonly #base: Clock;
  #pausedMs = 0;

  constructor(base: Clock) {
    this.#base = base;
  }

  pause(ms: number): void {
    this.#pausedMs += ms;
  }

  now(): number {
    return this.#base.now() + this.#pausedMs;
  }

  wallTime(): number {
    return this.#base.wallTime() + this.#pausedMs;
  }

  setTimer(delayMs: number, fire: () => void): Timer {
    return this.#base.setTimer(delayMs, fire);
  }
}
