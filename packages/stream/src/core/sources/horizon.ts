import { warnFutureTime } from "../../base/warnings.ts";
import type { ProcessingTime } from "../time/ticked-time.ts";

/** Limits how far the watermarks of a source may be ahead of the clock. */
export class Horizon {
  readonly #id: string;
  readonly #maxAheadMs: number;
  readonly #time: ProcessingTime;
  #hasWarned = false;

  constructor(id: string, maxAheadMs: number, time: ProcessingTime) {
    this.#id = id;
    this.#maxAheadMs = maxAheadMs;
    this.#time = time;
  }

  /** The highest watermark that may take effect now. */
  get limitMs(): number {
    return this.#time.nowMs + this.#maxAheadMs;
  }

  /** Call it with each watermark that is ignored for being beyond the limit. */
  exceeded(ms: number): void {
    if (!this.#hasWarned) warnFutureTime(this.#id, ms, this.#maxAheadMs);
    this.#hasWarned = true;
  }
}
