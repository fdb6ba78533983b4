const FIRST_SLOTS = 64;

/**
 * Maps increasing request IDs to items. It is a ring instead of a `Map`, because the tables that a
 * `Map` discards when it resizes keep their contents from being garbage-collected for a while.
 */
export class Routes<T> {
  #slots: (T | undefined)[] = Array.from({ length: FIRST_SLOTS });
  /**
   * The ID of each slot's item. An ID determines its slot, so `add` skips IDs whose slot is taken.
   */
  #numbers = new Float64Array(FIRST_SLOTS);
  #last: number;
  #size = 0;

  /** The first ID is `last + 1`. */
  constructor(last: number) {
    this.#last = last;
  }

  get size(): number {
    return this.#size;
  }

  get(number: number): T | undefined {
    const slot = this.#slotOf(number);
    return this.#numbers[slot] === number ? this.#slots[slot] : undefined;
  }

  /** Adds an item and returns its ID. */
  add(item: T): number {
    if (2 * this.#size >= this.#slots.length) this.#grow();
    let slot: number;
    do slot = this.#slotOf(++this.#last);
    while (this.#slots[slot] !== undefined);
    this.#slots[slot] = item;
    this.#numbers[slot] = this.#last;
    this.#size++;
    return this.#last;
  }

  /** Returns a new ID that routes to no item. */
  reserve(): number {
    return ++this.#last;
  }

  delete(number: number): void {
    const slot = this.#slotOf(number);
    if (this.#numbers[slot] !== number || this.#slots[slot] === undefined) return;
    this.#slots[slot] = undefined;
    this.#size--;
  }

  /** Returns a copy of the current items. */
  all(): readonly T[] {
    return this.#slots.filter((item) => item !== undefined);
  }

  #slotOf(number: number): number {
    return number % this.#slots.length;
  }

  #grow(): void {
    const slots = this.#slots;
    const numbers = this.#numbers;
    this.#slots = Array.from({ length: 2 * slots.length });
    this.#numbers = new Float64Array(2 * slots.length);
    for (const [at, item] of slots.entries()) {
      if (item === undefined) continue;
      const slot = this.#slotOf(numbers[at]!);
      this.#slots[slot] = item;
      this.#numbers[slot] = numbers[at]!;
    }
  }
}
