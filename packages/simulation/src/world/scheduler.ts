import type { Clock, Timer } from "@quorate/runtime";
import { is, type Rule } from "@quorate/runtime/options/internal";
import { MinHeap } from "@quorate/runtime/min-heap/internal";
import { validate } from "../validation.ts";

/** A scheduled callback. Events with equal times run in the order in which they were scheduled. */
interface ScheduledEvent {
  readonly atMs: number;
  readonly sequence: number;
  /** Set to `undefined` to cancel. The entry is discarded when it reaches the top of the heap. */
  run: (() => void) | undefined;
}

/** Times are multiples of 2^-10 ms, so that their sums and differences are exact. */
const TICKS_PER_MS = 1_024;

/** A negative delay counts as 0, and an infinite one never elapses. */
const DELAY: Rule = {
  expected: "a number of milliseconds",
  accepts: (value) => typeof value === "number" && !Number.isNaN(value),
};

/** Simulated time and the queue of pending events. */
export class Scheduler implements Clock {
  readonly #heap = new MinHeap<ScheduledEvent>(
    (a, b) => a.atMs < b.atMs || (a.atMs === b.atMs && a.sequence < b.sequence),
  );
  #nowMs = 0;
  #sequence = 0;

  now(): number {
    return this.#nowMs;
  }

  wallTime(): number {
    return this.#nowMs;
  }

  setTimer(delayMs: number, fire: () => void): Timer {
    checkTimer(delayMs, fire);
    const event = this.at(this.#nowMs + Math.max(0, delayMs), fire);
    return { cancel: () => void (event.run = undefined) };
  }

  /** Schedules `run` for `atMs`, or for the current time if `atMs` has passed. */
  at(atMs: number, run: () => void): ScheduledEvent {
    const event = {
      atMs: Math.max(this.#nowMs, roundUpToTick(atMs)),
      sequence: this.#sequence++,
      run,
    };
    this.#heap.push(event);
    return event;
  }

  /** The time of the next event, or `undefined` if there is none. */
  nextAtMs(): number | undefined {
    for (let next = this.#heap.peek(); next; next = this.#heap.peek()) {
      if (next.run) return next.atMs;
      this.#heap.pop();
    }
    return undefined;
  }

  /**
   * Advances to the next event and runs it. Call `nextAtMs` first, which discards cancelled events
   * and shows that one is left.
   */
  step(): void {
    const event = this.#heap.pop()!;
    this.#nowMs = event.atMs;
    const { run } = event;
    event.run = undefined;
    run?.();
  }

  /** Advances to `atMs`, which must not be after the next event. */
  moveTo(atMs: number): void {
    this.#nowMs = Math.max(this.#nowMs, atMs);
  }
}

export function roundUpToTick(ms: number): number {
  return Math.ceil(ms * TICKS_PER_MS) / TICKS_PER_MS;
}

/** Validates the arguments of `setTimer`. A delay of NaN would corrupt the order of all events. */
export function checkTimer(delayMs: number, fire: () => void): void {
  validate.argument("the timer's delay", delayMs, DELAY);
  validate.argument("the timer's callback", fire, is.function);
}
