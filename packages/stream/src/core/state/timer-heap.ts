import type { KeyTimer } from "./key-timer.ts";

/** Timers of one time, as a linked list in the order in which they were set. */
export class Moment<K> {
  readonly timeMs: number;
  /** Orders the moments of one time. */
  readonly order: number;
  first: KeyTimer<K> | undefined = undefined;
  last: KeyTimer<K> | undefined = undefined;
  /** The index in the heap, or -1 if the moment is in the queue. */
  at = -1;
  /** The neighbors in the queue. */
  earlier: Moment<K> | undefined = undefined;
  later: Moment<K> | undefined = undefined;

  constructor(timeMs: number, order: number) {
    this.timeMs = timeMs;
    this.order = order;
  }
}

/** The cache of recent moments has 2 to the power of this many entries. */
const RECENT_BITS = 10;

/**
 * Timers by time, and then in the order in which they were added. Two common cases cost O(1): a
 * timer with a recent time, such as that of one window for all keys, joins that time's moment, and
 * a moment that is not before the last one joins a sorted queue. Other moments go to a binary
 * min-heap. Unlike `MinHeap`, it tracks positions, so that a deleted timer frees its entry
 * immediately.
 */
export class TimerHeap<K> {
  readonly #heap: Moment<K>[] = [];
  #queueFirst: Moment<K> | undefined;
  #queueLast: Moment<K> | undefined;
  /** The newest moment for each hash of a time. A time that was displaced gets a second moment. */
  readonly #recent = Array<Moment<K> | undefined>(2 ** RECENT_BITS).fill(undefined);
  #order = 0;
  #size = 0;

  get size(): number {
    return this.#size;
  }

  get earliest(): KeyTimer<K> | undefined {
    const queued = this.#queueFirst;
    if (this.#heap.length === 0) return queued?.first;
    const top = this.#heap[0] as Moment<K>;
    return queued && isBefore(queued, top) ? queued.first : top.first;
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
    // Fibonacci hashing, because the times of windows are multiples of a round number.
    const hash = Math.imul(timeMs, 0x9e_37_79_b1) >>> (32 - RECENT_BITS);
    const recent = this.#recent[hash];
    if (recent?.first && recent.timeMs === timeMs) return recent;
    const moment = new Moment<K>(timeMs, this.#order++);
    this.#recent[hash] = moment;
    if (this.#queueLast && timeMs < this.#queueLast.timeMs) this.#siftUp(moment, this.#heap.length);
    else this.#enqueue(moment);
    return moment;
  }

  #enqueue(moment: Moment<K>): void {
    moment.earlier = this.#queueLast;
    if (this.#queueLast) this.#queueLast.later = moment;
    else this.#queueFirst = moment;
    this.#queueLast = moment;
  }

  #dequeue(moment: Moment<K>): void {
    const { earlier, later } = moment;
    if (earlier) earlier.later = later;
    else this.#queueFirst = later;
    if (later) later.earlier = earlier;
    else this.#queueLast = earlier;
    moment.earlier = moment.later = undefined;
  }

  #removeMoment(moment: Moment<K>): void {
    if (moment.at < 0) return this.#dequeue(moment);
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
      if (!isBefore(moment, parent)) break;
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
      if (below + 1 < heap.length && isBefore(heap[below + 1]!, heap[below]!)) below++;
      const child = heap[below] as Moment<K>;
      if (!isBefore(child, moment)) break;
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

function isBefore<K>(one: Moment<K>, other: Moment<K>): boolean {
  return one.timeMs < other.timeMs || (one.timeMs === other.timeMs && one.order < other.order);
}
