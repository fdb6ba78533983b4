import { type Clock, systemClock, type Timer } from "@quorate/runtime";

/** The one clock of all nodes of a test cluster: the system's, with a wall time that can be moved. */
export class TestClock implements Clock {
  #offsetMs = 0;
  #heldMs: number | undefined;

  now(): number {
    return systemClock.now();
  }

  wallTime(): number {
    return this.#heldMs ?? systemClock.wallTime() + this.#offsetMs;
  }

  /** While the time is held, a message does not wait for the millisecond that a timeout takes. */
  setTimer(delayMs: number, fire: () => void): Timer {
    if (delayMs > 0 || this.#heldMs === undefined) return systemClock.setTimer(delayMs, fire);
    const immediate = setImmediate(fire);
    return { cancel: () => clearImmediate(immediate) };
  }

  /** Stops the wall time at this value. */
  hold(atMs: number): void {
    this.#heldMs = atMs;
  }

  /** Lets the wall time continue from where it is held. */
  release(): void {
    this.#offsetMs = this.wallTime() - systemClock.wallTime();
    this.#heldMs = undefined;
  }
}
