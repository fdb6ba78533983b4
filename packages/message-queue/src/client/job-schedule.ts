import type { Clock, Timer } from "@quorate/runtime";
import type { JobState } from "../core/state.ts";

export interface WaitingJob {
  readonly offset: number;
  readonly state: JobState;
  /** On the monotonic clock. */
  readonly dueMs: number;
}

/**
 * Returns how long a job still has to wait, in ms. The wait is at most the job's delay, because the
 * clock that set its due time may be ahead.
 */
export function remainingWaitMs([, dueAtMs = 0, delayMs = 0]: JobState, clock: Clock): number {
  return delayMs <= 0 ? 0 : Math.max(0, Math.min(delayMs, dueAtMs - clock.wallTime()));
}

/** The waiting jobs of one partition: a binary min-heap by due time, with one timer. */
export class JobSchedule {
  readonly #clock: Clock;
  readonly #onDue: () => void;
  readonly #heap: WaitingJob[] = [];
  #timer: Timer | undefined;
  #timerDueMs = Infinity;
  #isStopped = false;

  /** @param onDue Called when a job is due. Call `takeDue` until it returns no jobs. */
  constructor(clock: Clock, onDue: () => void) {
    this.#clock = clock;
    this.#onDue = onDue;
  }

  get size(): number {
    return this.#heap.length;
  }

  add(offset: number, state: JobState): void {
    const heap = this.#heap;
    const waitMs = remainingWaitMs(state, this.#clock);
    const job = { offset, state, dueMs: this.#clock.now() + waitMs };
    let at = heap.length;
    while (at > 0) {
      const parentAt = (at - 1) >> 1;
      const parent = heap[parentAt];
      if (!parent || parent.dueMs <= job.dueMs) break;
      heap[at] = parent;
      at = parentAt;
    }
    heap[at] = job;
    if (waitMs === 0) this.#onDue();
    else this.#setTimer();
  }

  /** Removes up to `limit` due jobs, and returns them sorted by offset. */
  takeDue(limit: number): WaitingJob[] {
    const nowMs = this.#clock.now();
    const due: WaitingJob[] = [];
    while (due.length < limit) {
      const first = this.#heap[0];
      if (!first || first.dueMs > nowMs) break;
      due.push(first);
      this.#removeFirst();
    }
    if (due.length === 0) this.#setTimer();
    return due.toSorted((a, b) => a.offset - b.offset);
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  #setTimer(): void {
    const dueMs = this.#heap[0]?.dueMs ?? Infinity;
    if (this.#isStopped || dueMs >= this.#timerDueMs) return;
    this.#timer?.cancel();
    this.#timerDueMs = dueMs;
    this.#timer = this.#clock.setTimer(Math.ceil(dueMs - this.#clock.now()), () => {
      this.#timerDueMs = Infinity;
      this.#onDue();
    });
  }

  #removeFirst(): void {
    const heap = this.#heap;
    const last = heap.pop();
    if (!last || heap.length === 0) return;
    let at = 0;
    for (;;) {
      let childAt = 2 * at + 1;
      if ((heap[childAt + 1]?.dueMs ?? Infinity) < (heap[childAt]?.dueMs ?? Infinity)) childAt++;
      const child = heap[childAt];
      if (!child || child.dueMs >= last.dueMs) break;
      heap[at] = child;
      at = childAt;
    }
    heap[at] = last;
  }
}
