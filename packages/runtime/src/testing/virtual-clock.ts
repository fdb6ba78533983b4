import { type Clock, DELAY, type Timer } from "../clock.ts";
import { MinHeap } from "../min-heap.ts";
import { is } from "../options/rules.ts";
import { validate } from "../runtime-error.ts";

/**
 * The longest chain of promise callbacks that completes before the clock moves again. Changing it
 * changes the schedule of seeded tests.
 */
const MICROTASK_ROUNDS = 20;
/** The longest chain that `until` waits for when no timer is due. */
const MAX_IDLE_ROUNDS = 100_000;
const DURATION = is.number({ min: 0, max: Infinity });

/** A clock that moves only when a test advances it. `now()` and `wallTime()` start at 0. */
export class VirtualClock implements Clock {
  #nowMs = 0;
  readonly #timers = new TimerQueue();

  now(): number {
    return this.#nowMs;
  }

  wallTime(): number {
    return this.#nowMs;
  }

  setTimer(delayMs: number, fire: () => void): Timer {
    validate.argument("delayMs", delayMs, DELAY);
    validate.argument("fire", fire, is.function);
    return this.#timers.add(this.#nowMs + Math.max(0, delayMs), fire);
  }

  /**
   * Advances the time by `ms` and fires the timers that become due, earliest first. Timers with the
   * same time fire in the order they were set. Promise callbacks run before the first timer and
   * after each one, but only for 20 consecutive `await`s; the clock does not wait for a longer chain.
   */
  async advance(ms: number): Promise<void> {
    validate.argument("ms", ms, DURATION);
    const endMs = this.#nowMs + ms;
    await settlePromises();
    for (let next = this.#timers.due(endMs); next; next = this.#timers.due(endMs)) {
      this.#nowMs = next.atMs;
      next.fire();
      await settlePromises();
    }
    // A concurrent call may have advanced further.
    this.#nowMs = Math.max(this.#nowMs, endMs);
  }

  /**
   * Advances from timer to timer until `promise` settles, and returns its outcome. As in `advance`,
   * a timer can fire before a long chain of promise callbacks has finished.
   *
   * @throws {Error} If the promise is pending and no timer is due within `limitMs` of the call.
   */
  async until<T>(promise: PromiseLike<T>, limitMs = 600_000): Promise<T> {
    validate.argument("limitMs", limitMs, DURATION);
    let isSettled = false;
    const settle = (): void => void (isSettled = true);
    promise.then(settle, settle);
    const endMs = this.#nowMs + limitMs;
    let idleRounds = 0;
    for (;;) {
      await settlePromises();
      if (isSettled) return promise;
      const next = this.#timers.due(endMs);
      idleRounds = next ? 0 : idleRounds + MICROTASK_ROUNDS;
      if (idleRounds > MAX_IDLE_ROUNDS) {
        throw new Error(
          `the promise has not settled at ${this.#nowMs} ms, and no timer is due by ${endMs} ms`,
        );
      }
      if (next) await this.advance(next.atMs - this.#nowMs);
    }
  }
}

async function settlePromises(): Promise<void> {
  for (let round = 0; round < MICROTASK_ROUNDS; round++) await Promise.resolve();
}

interface DueTimer {
  readonly atMs: number;
  /** Calls the timer's callback and takes the timer off the queue. */
  fire(): void;
}

interface Entry extends DueTimer {
  /** Orders timers that have the same time. */
  readonly sequence: number;
  isActive: boolean;
}

/** Timers in order of time. Fired and cancelled ones are dropped when they reach the top. */
class TimerQueue {
  readonly #heap = new MinHeap<Entry>((a, b) =>
    a.atMs === b.atMs ? a.sequence < b.sequence : a.atMs < b.atMs,
  );
  #sequence = 0;

  add(atMs: number, callback: () => void): Timer {
    const cancel = (): void => void (entry.isActive = false);
    const fire = (): void => {
      cancel();
      callback();
    };
    const entry: Entry = { atMs, sequence: this.#sequence++, isActive: true, fire };
    if (atMs !== Infinity) this.#heap.push(entry);
    return { cancel };
  }

  /** Returns the earliest timer, if it is due by `endMs`. */
  due(endMs: number): DueTimer | undefined {
    while (this.#heap.peek()?.isActive === false) this.#heap.pop();
    const top = this.#heap.peek();
    return top && top.atMs <= endMs ? top : undefined;
  }
}
