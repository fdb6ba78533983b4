import type { Clock } from "@quorate/runtime";

/** After listeners, handlers and readers have run for this long, the event loop gets a turn. */
export const SLICE_MS = 100;

/**
 * Limits the time for which a transport's buffered requests and stream data keep the event loop from
 * turning. Consuming them needs only microtasks, so nothing else would interrupt it.
 */
export class Slice {
  readonly #clock: Clock;
  readonly #waiting: (() => void)[] = [];
  /** Undefined once the event loop has turned. */
  #startMs: number | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** If the slice is used up, returns a promise for the caller's next turn. */
  wait(): Promise<void> | undefined {
    if (this.#startMs === undefined) this.#start();
    else if (this.#isUsedUp) return new Promise((resolve) => this.#waiting.push(resolve));
    return undefined;
  }

  get #isUsedUp(): boolean {
    return this.#clock.now() - this.#startMs! >= SLICE_MS;
  }

  #start(): void {
    this.#startMs = this.#clock.now();
    this.#clock.setTimer(0, () => void this.#turn());
  }

  /** Wakes the callers one after another, so that their work counts toward the next slice. */
  async #turn(): Promise<void> {
    this.#startMs = undefined;
    if (this.#waiting.length > 0) this.#start();
    while (this.#waiting.length > 0 && !this.#isUsedUp)
      await Promise.resolve(this.#waiting.shift()!());
  }
}
