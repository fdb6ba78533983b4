import type { Clock, Timer } from "@quorate/runtime";

const MIN_INTERVAL_MS = 50;
const MAX_INTERVAL_MS = 1_000;

/** Measures the time in which the event loop did not run, by the lateness of a timer. */
export class PauseWatch {
  readonly #clock: Clock;
  readonly #intervalMs: number;
  #timer: Timer | undefined;
  /** Wall time, because the monotonic clock stops while a machine is suspended. */
  #ranAtMs: number;
  #pausedMs = 0;

  /** It notices pauses that are well below `idleAfterMs`. */
  constructor(clock: Clock, idleAfterMs: number) {
    this.#clock = clock;
    this.#intervalMs = Math.min(MAX_INTERVAL_MS, Math.max(MIN_INTERVAL_MS, idleAfterMs / 4));
    this.#ranAtMs = clock.wallTime();
    this.#beat();
  }

  /** Returns the length of the pauses since the last call. */
  take(nowMs: number): number {
    this.#ran(nowMs);
    const pausedMs = this.#pausedMs;
    this.#pausedMs = 0;
    return pausedMs;
  }

  stop(): void {
    this.#timer?.cancel();
  }

  #beat(): void {
    this.#ran(this.#clock.wallTime());
    this.#timer = this.#clock.setTimer(this.#intervalMs, () => this.#beat());
  }

  #ran(nowMs: number): void {
    const gapMs = nowMs - this.#ranAtMs;
    if (gapMs > 2 * this.#intervalMs) this.#pausedMs += gapMs;
    this.#ranAtMs = nowMs;
  }
}
