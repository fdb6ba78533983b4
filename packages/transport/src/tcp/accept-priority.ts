import type { Clock } from "@quorate/runtime";
import type { Platform } from "./platform.ts";

/** The longest time for which established connections wait, plus one iteration of the loop. */
const MAX_PRIORITY_MS = 50;

/**
 * Postpones the input of established connections while new ones arrive. Node.js accepts one
 * connection per iteration of its event loop, so the listen queue drains only while those are short.
 */
export class AcceptPriority {
  readonly #clock: Clock;
  readonly #platform: Platform;
  readonly #waiting: (() => void)[] = [];
  /**
   * When the priority ends at the latest. Infinity until the first iteration has ended, and
   * undefined while new connections have no priority.
   */
  #untilMs: number | undefined;
  #hasAccepted = false;

  constructor(clock: Clock, platform: Platform) {
    this.#clock = clock;
    this.#platform = platform;
  }

  /**
   * Call it for each new connection. The priority lasts until an iteration accepts none, or for
   * `MAX_PRIORITY_MS`.
   */
  accepted(): void {
    this.#hasAccepted = true;
    if (this.isActive) return;
    this.#untilMs = Infinity;
    this.#platform.setImmediate(() => this.#endIteration());
  }

  get isActive(): boolean {
    return this.#untilMs !== undefined;
  }

  /** Calls `work` after this iteration's I/O, or when new connections lose their priority. */
  later(work: () => void): void {
    if (this.isActive) this.#waiting.push(work);
    else this.#platform.setImmediate(work);
  }

  #endIteration(): void {
    const nowMs = this.#clock.now();
    this.#untilMs = Math.min(this.#untilMs!, nowMs + MAX_PRIORITY_MS);
    if (this.#hasAccepted && nowMs < this.#untilMs) {
      this.#hasAccepted = false;
      this.#platform.setImmediate(() => this.#endIteration());
      return;
    }
    this.#untilMs = undefined;
    for (const work of this.#waiting.splice(0)) work();
  }
}
