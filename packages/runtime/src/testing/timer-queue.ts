import type { Timer } from "../clock.ts";

interface DueTimer {
  readonly atMs: number;
  /** Calls the timer's callback and takes the timer off the queue. */
  fire(): void;
}

interface Entry extends DueTimer {
  /** Orders timers that have the same time. */
  readonly sequence: number;
  isActive: boolean;
}

/** A binary min-heap of timers. Fired and cancelled ones are dropped when they reach the top. */
export class TimerQueue {
  readonly #heap: Entry[] = [];
  #sequence = 0;

  add(atMs: number, callback: () => void): Timer {
    const cancel = (): void => void (entry.isActive = false);
    const fire = (): void => {
      cancel();
      callback();
    };
    const entry: Entry = { atMs, sequence: this.#sequence++, isActive: true, fire };
    if (atMs !== Infinity) this.#push(entry);
    return { cancel };
  }

  /** Returns the earliest timer, if it is due by `endMs`. */
  due(endMs: number): DueTimer | undefined {
    while (this.#heap[0]?.isActive === false) this.#removeTop();
    const top = this.#heap[0];
    return top && top.atMs <= endMs ? top : undefined;
  }

  #push(entry: Entry): void {
    const heap = this.#heap;
    let at = heap.length;
    while (at > 0) {
      const parent = (at - 1) >> 1;
      if (!isBefore(entry, heap[parent])) break;
      heap[at] = heap[parent]!;
      at = parent;
    }
    heap[at] = entry;
  }

  #removeTop(): void {
    const heap = this.#heap;
    const last = heap.pop();
    if (!last || heap.length === 0) return;
    let at = 0;
    for (;;) {
      const left = 2 * at + 1;
      const child = isBefore(heap[left + 1], heap[left]) ? left + 1 : left;
      if (!isBefore(heap[child], last)) break;
      heap[at] = heap[child]!;
      at = child;
    }
    heap[at] = last;
  }
}

/** False if either position of the heap is empty. */
function isBefore(a: Entry | undefined, b: Entry | undefined): boolean {
  if (!a || !b) return false;
  return a.atMs === b.atMs ? a.sequence < b.sequence : a.atMs < b.atMs;
}
