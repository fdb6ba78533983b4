/** An item's slot in a `TurnQueue`. */
export class Turn<T> {
  readonly of: T;
  isQueued = false;

  constructor(of: T) {
    this.of = of;
  }
}

/** Number of unused slots above which the array is compacted. */
const MAX_UNUSED_SLOTS = 4_096;

/**
 * A FIFO queue without duplicates, from which items can also be removed early. It behaves like a
 * `Set` at a fraction of the cost, which matters because one write can pass every watch through two
 * such queues.
 */
export class TurnQueue<T> {
  #slots: Turn<T>[] = [];
  #head = 0;
  #size = 0;

  get size(): number {
    return this.#size;
  }

  /** Has no effect if the item is already queued. */
  add(turn: Turn<T>): void {
    if (turn.isQueued) return;
    turn.isQueued = true;
    this.#slots.push(turn);
    this.#size++;
  }

  /** Marks the slot as unused; `take` skips it. */
  delete(turn: Turn<T>): void {
    if (!turn.isQueued) return;
    turn.isQueued = false;
    this.#size--;
    this.#compact();
  }

  /** Removes and returns the first item. */
  take(): T | undefined {
    while (this.#head < this.#slots.length) {
      const turn = this.#slots[this.#head++]!;
      if (!turn.isQueued) continue;
      turn.isQueued = false;
      this.#size--;
      this.#compact();
      return turn.of;
    }
    return undefined;
  }

  #compact(): void {
    if (this.#slots.length <= 2 * this.#size + MAX_UNUSED_SLOTS) return;
    this.#slots = this.#slots.slice(this.#head).filter(({ isQueued }) => isQueued);
    this.#head = 0;
  }
}
