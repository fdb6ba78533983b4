import { Backoff, type Clock, pause, systemClock } from "@quorate/runtime";
import { is } from "@quorate/runtime/options/internal";
import { validate } from "../cluster-error.ts";

/** Restart delays. `healthy` applies to a process that worked until it exited. */
const DELAY_MS = { healthy: 100, first: 1_000, max: 8_000 };
/** A process that was up for this long counts as healthy, which resets the backoff. */
export const HEALTHY_AFTER_MS = 10_000;
/** A slow start, such as one on a hanging disk, blocks other starts for at most this long. */
const MAX_TURN_MS = 5_000;

/**
 * Computes restart delays: 0.1 s if the process was up for 10 s or was killed or restarted on
 * request while it was up. Otherwise 1 s, doubling with each consecutive failure up to 8 s.
 */
export class RestartBackoff {
  readonly #backoff = new Backoff({
    minBackoffMs: DELAY_MS.first,
    maxBackoffMs: DELAY_MS.max,
    jitter: 0,
  });
  #upSinceMs: number | undefined;

  /** Records that the process is up. */
  up(nowMs: number): void {
    this.#upSinceMs = nowMs;
  }

  /** Records an exit and returns the delay before the next start, in ms. */
  ended(nowMs: number, wasEndedByOthers: boolean): number {
    const upSinceMs = this.#upSinceMs;
    this.#upSinceMs = undefined;
    const wasHealthy =
      upSinceMs !== undefined && (wasEndedByOthers || nowMs - upSinceMs >= HEALTHY_AFTER_MS);
    if (wasHealthy) {
      this.#backoff.reset();
      return DELAY_MS.healthy;
    }
    return this.#backoff.next();
  }
}

/**
 * Limits how many processes start concurrently. A starting node replays its logs, so with more
 * starts than processors all of them would be slow. This way the first ones serve earlier.
 */
export class StartLimiter {
  readonly #clock: Clock;
  #free: number;
  readonly #waiting: (() => void)[] = [];

  constructor(concurrency: number, clock: Clock = systemClock) {
    if (concurrency !== Infinity)
      validate.argument("concurrency", concurrency, is.number({ min: 1 }));
    this.#free = concurrency;
    this.#clock = clock;
  }

  /** Calls `start` when a slot is free. The slot is held until `start` settles, or for 5 s. */
  async run(start: () => Promise<boolean>): Promise<boolean> {
    if (this.#free > 0) this.#free--;
    else await new Promise<void>((resolve) => this.#waiting.push(resolve));
    const started = start();
    void pause(this.#clock, MAX_TURN_MS, [], started).then(() => this.#release());
    return started;
  }

  #release(): void {
    const next = this.#waiting.shift();
    if (next) next();
    else this.#free++;
  }
}
