/** A job's processing time. It advances only at ticks, so a record costs no clock call. */
export interface ProcessingTime {
  readonly nowMs: number;
  /** Calls `listener` at each tick. Operators are notified in graph order. */
  onTick(listener: (nowMs: number) => void): void;
}

/** Processing time that advances only when `tick` is called, and never goes backward. */
export class TickedTime implements ProcessingTime {
  nowMs: number;
  readonly #listeners: ((nowMs: number) => void)[] = [];

  constructor(nowMs: number) {
    this.nowMs = nowMs;
  }

  onTick(listener: (nowMs: number) => void): void {
    this.#listeners.push(listener);
  }

  /**
   * Reverses the listeners, because operators are created downstream first. A timer's output must
   * reach downstream operators before their own timers fire.
   */
  startInGraphOrder(): void {
    this.#listeners.splice(0, Infinity, ...this.#listeners.toReversed());
  }

  tick(nowMs: number): void {
    if (nowMs < this.nowMs) return;
    this.nowMs = nowMs;
    for (const listener of this.#listeners) listener(nowMs);
  }
}
