import type { TimeSlice } from "./time-slice.ts";

/** Reading the clock costs as much as a fast record, so it is read about this often, in ms. */
const CHECK_INTERVAL_MS = 0.01;
/** Most events between two readings. A loop that suddenly becomes slow overruns by this many. */
const MAX_STRIDE = 64;

/** The backpressure state of one node or gate in a subtask. */
export class Flow {
  /**
   * Number of downstream conditions that block records: full buffers, paused operators, and inputs
   * that are aligning a barrier. Records sent while it is above 0 exceed the buffer limits.
   */
  blocked = 0;
  readonly #slice: TimeSlice;
  #checkedAtMs = 0;
  /** Events between two readings of the clock, adapted so that they take `CHECK_INTERVAL_MS`. */
  #stride = 1;
  /** Events until the clock is read again. */
  #left = 0;

  constructor(slice: TimeSlice) {
    this.#slice = slice;
  }

  /** Whether a loop must pause before its next event, for backpressure or because time is up. */
  mustPause(): boolean {
    if (this.blocked > 0) return true;
    if (this.#left === 0) this.#left = this.nextStride();
    if (this.#left === 0) return true;
    this.#left--;
    return false;
  }

  /** Returns the number of events that may run before the next call, or 0 if time is up. */
  nextStride(): number {
    const nowMs = this.#slice.now();
    const fitting = Math.ceil((this.#stride * CHECK_INTERVAL_MS) / (nowMs - this.#checkedAtMs));
    this.#checkedAtMs = nowMs;
    this.#stride = Math.max(1, Math.min(fitting, 2 * this.#stride, MAX_STRIDE));
    return nowMs < this.#slice.endMs ? this.#stride : 0;
  }
}

/** A switch that blocks everything upstream of one point in a subtask. */
export class Backpressure {
  #isOn = false;
  readonly #upstream: Iterable<Flow>;

  constructor(upstream: Iterable<Flow>) {
    this.#upstream = upstream;
  }

  set(isOn: boolean): void {
    if (this.#isOn === isOn) return;
    this.#isOn = isOn;
    const change = isOn ? 1 : -1;
    for (const flow of this.#upstream) flow.blocked += change;
  }
}
