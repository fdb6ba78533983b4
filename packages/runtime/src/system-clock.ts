import { type Clock, DELAY, type Timer } from "./clock.ts";
import { is } from "./options/rules.ts";
import { validate } from "./runtime-error.ts";

/** `setTimeout` replaces a longer delay with 1 ms, so longer timers are chained. */
const MAX_TIMEOUT_MS = 2 ** 31 - 1;

/** The global `performance` is a getter that costs more than reading the time. */
const { performance } = globalThis;

/**
 * The real clock. Timers keep the process alive until they fire or are cancelled. Delays are rounded
 * up to whole milliseconds; like `setTimeout`, a timer can fire up to 1 ms early by `now()`.
 */
export const systemClock: Clock = {
  now: () => performance.now(),
  wallTime: () => Date.now(),
  setTimer: (delayMs, fire) => new SystemTimer(delayMs, fire),
};

class SystemTimer implements Timer {
  #timeout: NodeJS.Timeout;

  constructor(delayMs: number, fire: () => void) {
    validate.argument("delayMs", delayMs, DELAY);
    validate.argument("fire", fire, is.function);
    this.#timeout = this.#wait(Math.max(0, Math.ceil(delayMs)), fire);
  }

  cancel(): void {
    clearTimeout(this.#timeout);
  }

  setKeepsAlive(keepsAlive: boolean): void {
    if (keepsAlive) this.#timeout.ref();
    else this.#timeout.unref();
  }

  #wait(delayMs: number, fire: () => void): NodeJS.Timeout {
    if (delayMs <= MAX_TIMEOUT_MS) return setTimeout(fire, delayMs);
    return setTimeout(() => {
      const keepsAlive = this.#timeout.hasRef();
      this.#timeout = this.#wait(delayMs - MAX_TIMEOUT_MS, fire);
      this.setKeepsAlive(keepsAlive);
    }, MAX_TIMEOUT_MS);
  }
}
