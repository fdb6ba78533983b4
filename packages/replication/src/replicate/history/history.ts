/** The items of one log entry. */
export interface HistoryBatch<Item> {
  readonly index: number;
  readonly items: readonly Item[];
  /** Estimated size in memory. */
  readonly bytes: number;
}

/** A reader that falls further behind than this gets a gap. */
const MAX_HISTORY_BYTES = 16 * 1024 * 1024;

/** The most recent actions or events of a replica, by log index. */
export class History<Item> {
  #batches: HistoryBatch<Item>[] = [];
  #bytes = 0;
  #startIndex = 0;

  /** The history is complete after this log index. */
  get startIndex(): number {
    return this.#startIndex;
  }

  /** The index of the last item or gap. */
  get lastIndex(): number {
    return this.#batches.at(-1)?.index ?? this.#startIndex;
  }

  add(batch: HistoryBatch<Item>): void {
    this.#batches.push(batch);
    this.#bytes += batch.bytes;
    if (this.#bytes <= MAX_HISTORY_BYTES) return;
    let dropped = 0;
    // Dropping a quarter at once keeps the cost of moving the rest low.
    while (this.#bytes > 0.75 * MAX_HISTORY_BYTES) this.#bytes -= this.#batches[dropped++]!.bytes;
    this.#startIndex = this.#batches.splice(0, dropped).at(-1)!.index;
  }

  /** Records that the items up to `index` are unknown. */
  reset(index: number): void {
    this.#batches = [];
    this.#bytes = 0;
    this.#startIndex = index;
  }

  /**
   * Returns the items after `index` in whole batches, until they exceed `maxBytes`. Returns
   * undefined if some of them are unknown.
   */
  after(index: number, maxBytes: number = Infinity): Item[] | undefined {
    if (index < this.#startIndex) return undefined;
    const first = this.#batches.findLastIndex((batch) => batch.index <= index) + 1;
    let end = first;
    for (let bytes = 0; end < this.#batches.length && bytes < maxBytes; end++) {
      bytes += this.#batches[end]!.bytes;
    }
    return this.#batches.slice(first, end).flatMap(({ items }) => items);
  }
}
