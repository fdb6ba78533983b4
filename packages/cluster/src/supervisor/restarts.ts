import { Backoff, type Clock, pause, systemClock } from "@quorate/runtime";

/** Before a process is started again; `sound`: one that did its work until then. */
const DELAY_MS = { sound: 100, first: 1_000, longest: 8_000 };
/** One that was up for so long was sound; what ended it then is news. */
const SOUND_AFTER_MS = 10_000;
/** One that is not up by then holds up no other: its disk may hang. */
const LONGEST_TURN_MS = 5_000;

/**
 * How long a process that ended stays down: 0.1 s after a sound one, or one that was killed while it was
 * up; else 1 s, and twice that each time that it fails again, up to 8 s.
 */
export class RestartBackoff {
  readonly #backoff = new Backoff({
    minBackoffMs: DELAY_MS.first,
    maxBackoffMs: DELAY_MS.longest,
    jitter: 0,
  });
  #upSinceMs: number | undefined;

  /** It does its work. */
  up(nowMs: number): void {
    this.#upSinceMs = nowMs;
  }

  /** It has ended, by itself or by a signal. Returns the milliseconds until its next start. */
  ended(nowMs: number, wasKilled: boolean): number {
    const upSinceMs = this.#upSinceMs;
    this.#upSinceMs = undefined;
    const isSound = upSinceMs !== undefined && (wasKilled || nowMs - upSinceMs >= SOUND_AFTER_MS);
    if (isSound) {
      this.#backoff.reset();
      return DELAY_MS.sound;
    }
    return this.#backoff.next();
  }
}

/**
 * Lets only so many processes start at once, where starting is much work: nodes read and apply all that they
 * have. With more of them than processors all would be late; the first that are up serve while others follow.
 */
export class StartTurns {
  readonly #clock: Clock;
  #free: number;
  readonly #waiting: (() => void)[] = [];

  constructor(atOnce: number, clock: Clock = systemClock) {
    this.#free = atOnce;
    this.#clock = clock;
  }

  /** Calls `start` when it is its turn, which lasts until the process is up or has ended, or for 5 s. */
  async run(start: () => Promise<boolean>): Promise<boolean> {
    if (this.#free > 0) this.#free--;
    else await new Promise<void>((resolve) => this.#waiting.push(resolve));
    const started = start();
    void pause(this.#clock, LONGEST_TURN_MS, [], started).then(() => this.#pass());
    return started;
  }

  #pass(): void {
    const next = this.#waiting.shift();
    if (next) next();
    else this.#free++;
  }
}
