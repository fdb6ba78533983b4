import type { KeyTimer } from "./key-timer.ts";

/** The timers of one time, as a linked list in the order in which they were set. */
export class Moment<K> {
  readonly timeMs: number;
  first: KeyTimer<K> | undefined = undefined;
  last: KeyTimer<K> | undefined = undefined;
  /** The index in the heap. */
  at = -1;

  constructor(timeMs: number) {
    this.timeMs = timeMs;
  }
}

/**
 * A binary min-heap of distinct times. Many timers share a time, such as those of one window for
 * all keys, and are added and removed in O(1). Only a new time costs O(log n). Unlike `MinHeap`,
 * it tracks positions, so that a deleted timer frees its entry immediately.
 */
export class TimerHeap<K> {
  readonly #heap: Moment<K>[] = [];
  readonly #moments = new Map<number, Moment<K>>();
  /** The entry of the last timer added. The next timer usually has the same time. */
  #recent: Moment<K> | undefined;
  #size = 0;

  get size(): number {
    return this.#size;
  }

  get earliest(): KeyTimer<K> | undefined {
    return this.#heap[0]?.first;
  }

  /** Adds a timer after the others with the same time. */
  add(timer: KeyTimer<K>): void {
    const moment = this.#momentOf(timer.timeMs);
    timer.moment = moment;
    timer.before = moment.last;
    if (moment.last) moment.last.after = timer;
    else moment.first = timer;
    moment.last = timer;
    this.#size++;
  }

  remove(timer: KeyTimer<K>): void {
    const { before, after } = timer;
    const moment = timer.moment as Moment<K>;
    if (before) before.after = after;
    else moment.first = after;
    if (after) after.before = before;
    else moment.last = before;
    timer.moment = timer.before = timer.after = undefined;
    this.#size--;
    if (!moment.first) this.#removeMoment(moment);
  }

  #momentOf(timeMs: number): Moment<K> {
    if (this.#recent?.timeMs === timeMs) return this.#recent;
    let moment = this.#moments.get(timeMs);
    if (!moment) {
      moment = new Moment(timeMs);
      this.#moments.set(timeMs, moment);
      this.#siftUp(moment, this.#heap.length);
    }
    this.#recent = moment;
    return moment;
  }

  #removeMoment(moment: Moment<K>): void {
    if (this.#recent === moment) this.#recent = undefined;
    this.#moments.delete(moment.timeMs);
    const last = this.#heap.pop() as Moment<K>;
    if (last === moment) return;
    this.#siftUp(last, moment.at);
    this.#siftDown(last, last.at);
  }

  #siftUp(moment: Moment<K>, from: number): void {
    let at = from;
    while (at > 0) {
      const above = (at - 1) >> 1;
      const parent = this.#heap[above] as Moment<K>;
      if (moment.timeMs >= parent.timeMs) break;
      this.#place(parent, at);
      at = above;
    }
    this.#place(moment, at);
  }

  #siftDown(moment: Moment<K>, from: number): void {
    const heap = this.#heap;
    let at = from;
    for (;;) {
      let below = 2 * at + 1;
      if (below >= heap.length) break;
      if (below + 1 < heap.length && isBefore(heap[below + 1], heap[below])) below++;
      const child = heap[below] as Moment<K>;
      if (child.timeMs >= moment.timeMs) break;
      this.#place(child, at);
      at = below;
    }
    this.#place(moment, at);
  }

  #place(moment: Moment<K>, at: number): void {
    this.#heap[at] = moment;
    moment.at = at;
  }
}

function isBefore<K>(one: Moment<K> | undefined, other: Moment<K> | undefined): boolean {
  return (one as Moment<K>).timeMs < (other as Moment<K>).timeMs;
}
