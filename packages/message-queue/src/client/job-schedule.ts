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
  readonly #collected = new Map<number, WaitingJob>();
  #timer: Timer | undefined;
  #timerDueMs = Infinity;
  #isStopped = false;

  /** @param onDue Called when a job is due. Call `collectDue` until it finds no more jobs. */
  constructor(clock: Clock, onDue: () => void) {
    this.#clock = clock;
    this.#onDue = onDue;
  }

  get size(): number {
    return this.#heap.length + this.#collected.size;
  }

  get hasCollected(): boolean {
    return this.#collected.size > 0;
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

  /** Collects due jobs for the next round. Returns true if it stopped at `limit`. */
  collectDue(limit: number): boolean {
    const nowMs = this.#clock.now();
    for (let count = 0; count < limit; count++) {
      const first = this.#heap[0];
      if (!first || first.dueMs > nowMs) {
        this.#setTimer();
        return false;
      }
      this.#collected.set(first.offset, first);
      this.#removeFirst();
    }
    return true;
  }

  /** Removes the collected jobs one by one, in offset order. */
  *takeCollected(): Generator<WaitingJob> {
    // A typed array sorts 250,000 offsets without a noticeable stall.
    for (const offset of new Float64Array(this.#collected.keys()).toSorted()) {
      const job = this.#collected.get(offset);
      this.#collected.delete(offset);
      if (job) yield job;
    }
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
