import { performance } from "node:perf_hooks";
import timers from "node:timers";
import { type Clock, systemClock, type Timer } from "@quorate/runtime";

/** Read on load, because fake timers replace the globals, and some also this module's exports. */
const { setTimeout, clearTimeout, setImmediate, clearImmediate } = timers;
/** The longest delay of `setTimeout`, about 25 days. */
const MAX_TIMEOUT_MS = 2 ** 31 - 1;

/** The one clock of all nodes of a test cluster: real timers, and a wall time that can be moved. */
export class TestClock implements Clock {
  #offsetMs = 0;
  /** How far fake timers have run ahead of real time. */
  #skippedMs = 0;
  #heldMs: number | undefined;

  now(): number {
    return performance.now() + this.#skippedMs;
  }

  wallTime(): number {
    return this.#heldMs ?? systemClock.wallTime() + this.#offsetMs;
  }

  /**
   * The in-memory network delivers messages with timers of no delay. While the wall time is held,
   * these use `setImmediate`, because `setTimeout` would add a millisecond to each delivery.
   */
  setTimer(delayMs: number, fire: () => void): Timer {
    if (delayMs > 0 || this.#heldMs === undefined) return this.#setTimeout(delayMs, fire);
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

  /**
   * Sets a real timer, and a fake one too if the test has installed fake timers. The first wins.
   */
  #setTimeout(delayMs: number, fire: () => void): Timer {
    const dueMs = this.now() + delayMs;
    let isOver = false;
    const cancel = (): void => {
      isOver = true;
      clearTimeout(real);
      // After a reset of its mock timers, `node:test` would cancel an unrelated timer if it were
      // given this one. So it stays set, and `isOver` makes it do nothing.
      if (!isMockedByNodeTest()) fake?.cancel();
    };
    const fireOnce = (): void => {
      cancel();
      fire();
    };
    const skip = (): void => {
      if (isOver) return;
      this.#skippedMs += Math.max(0, dueMs - this.now());
      fireOnce();
    };
    const real = setTimeout(fireOnce, Math.min(Math.max(0, Math.ceil(delayMs)), MAX_TIMEOUT_MS));
    const fake =
      globalThis.setTimeout === setTimeout ? undefined : systemClock.setTimer(delayMs, skip);
    const setKeepsAlive = (keepsAlive: boolean): void => {
      if (keepsAlive) real.ref();
      else real.unref();
      fake?.setKeepsAlive?.(keepsAlive);
    };
    return { cancel, setKeepsAlive };
  }
}

/** Vitest and Jest may replace the module's export too, but their fakes have a `clock`. */
function isMockedByNodeTest(): boolean {
  return timers.setTimeout !== setTimeout && !("clock" in timers.setTimeout);
}
