/**
 * A map from log indexes to values, for indexes that are close together and mostly added and deleted
 * in order. A `Map` would rebuild its hash table continually.
 */
export class IndexQueue<T extends object> {
  #slots: (T | undefined)[] = [];
  /** The log index of the first slot. */
  #firstIndex = 0;
  /** The slots before this one are empty. */
  #head = 0;
  #size = 0;

  get size(): number {
    return this.#size;
  }

  get(index: number): T | undefined {
    const at = index - this.#firstIndex;
    return at >= 0 && at < this.#slots.length ? this.#slots[at] : undefined;
  }

  set(index: number, value: T): void {
    if (this.#size === 0) this.#firstIndex = index;
    if (index < this.#firstIndex) {
      const gap = Array.from<T | undefined>({ length: this.#firstIndex - index });
      this.#slots = gap.concat(this.#slots);
      this.#firstIndex = index;
    }
    if (!this.get(index)) this.#size++;
    this.#slots[index - this.#firstIndex] = value;
    this.#head = Math.min(this.#head, index - this.#firstIndex);
  }

  delete(index: number): void {
    if (!this.get(index)) return;
    const slots = this.#slots;
    slots[index - this.#firstIndex] = undefined;
    this.#size--;
    while (this.#head < slots.length && !slots[this.#head]) this.#head++;
    if (2 * this.#head < slots.length) return;
    this.#slots = slots.slice(this.#head);
    this.#firstIndex += this.#head;
    this.#head = 0;
  }

  /** Visits the values in index order. `visit` may delete any of them. */
  each(visit: (index: number, value: T) => void): void {
    const end = this.#firstIndex + this.#slots.length;
    for (let index = this.#firstIndex + this.#head; index < end; index++) {
      const value = this.get(index);
      if (value) visit(index, value);
    }
  }
}
