import { type Entry, LOG_START, type LogPosition } from "./entry.ts";
import { EntryList } from "./entry-list.ts";

/**
 * The log since the last snapshot, or slightly earlier. The term and size of every entry are in
 * memory, but older entries themselves may be only on disk. The *base* is the position before the
 * first entry; only its term is known. Positions may be empty, for algorithms that fill them out of
 * order.
 */
export class BoundedLog {
  #base: LogPosition;
  /** The term at each position after the base, or 0 if the position is empty. */
  #terms: number[] = [];
  #sizes: number[] = [];
  /** The most recent entries, which are still in memory. */
  readonly #entries = new EntryList();
  #bytesInMemory = 0;

  constructor(base: LogPosition = LOG_START) {
    this.#base = base;
  }

  get base(): LogPosition {
    return this.#base;
  }

  get firstIndex(): number {
    return this.#base.index + 1;
  }

  get lastIndex(): number {
    return this.#base.index + this.#terms.length;
  }

  /** Entries before this index are only on disk. */
  get firstInMemory(): number {
    return this.lastIndex - this.#entries.length + 1;
  }

  get last(): LogPosition {
    return { index: this.lastIndex, term: this.#terms.at(-1) ?? this.#base.term };
  }

  /** The term at `index`, or undefined before the base and after the end. */
  termAt(index: number): number | undefined {
    if (index === this.#base.index) return this.#base.term;
    return this.#terms[index - this.firstIndex];
  }

  /** The size of an entry in bytes, or undefined outside the log. */
  sizeAt(index: number): number | undefined {
    return this.#sizes[index - this.firstIndex];
  }

  /** Returns undefined if the entry is not in memory. */
  entryAt(index: number): Entry | undefined {
    return this.#entries.get(index - this.firstInMemory);
  }

  /** Evicts the oldest entries until `maxBytes` remain, but none after the durable index `upTo`. */
  keepInMemory(maxBytes: number, upTo: number): void {
    this.#entries.packBefore(upTo - this.firstInMemory + 1);
    // Evict a quarter at a time, because removing from the front costs time for each remaining
    // entry.
    if (this.#bytesInMemory <= 1.25 * maxBytes) return;
    const { firstInMemory } = this;
    let count = 0;
    while (firstInMemory + count <= upTo && this.#bytesInMemory > maxBytes) {
      this.#bytesInMemory -= this.sizeAt(firstInMemory + count++)!;
    }
    this.#entries.dropFirst(count);
  }

  /** The in-memory part of the range `from` to `to`, inclusive. */
  protected inMemory(from: number, to: number): (Entry | undefined)[] {
    const { firstInMemory } = this;
    return this.#entries.slice(
      Math.max(0, from - firstInMemory),
      Math.max(0, to - firstInMemory + 1),
    );
  }

  /**
   * The highest index up to `last` whose entries from `from` fit in `maxBytes`. At least `from`.
   */
  reachWithin(from: number, last: number, maxBytes: number): number {
    let bytes = 0;
    let index = from;
    for (; index <= last; index++) {
      bytes += this.sizeAt(index)!;
      if (bytes > maxBytes) break;
    }
    return Math.max(from, index - 1);
  }

  /** Appends an entry. */
  protected push(entry: Entry): void {
    this.#entries.push(entry);
    this.#terms.push(entry.term);
    this.#sizes.push(entry.record.length);
    this.#bytesInMemory += entry.record.length;
  }

  /** Fills an empty position, or replaces an entry that is in memory. */
  protected set(index: number, entry: Entry): void {
    while (this.lastIndex < index - 1) {
      this.#entries.push(undefined);
      this.#terms.push(0);
      this.#sizes.push(0);
    }
    if (index > this.lastIndex) return this.push(entry);
    const at = index - this.firstIndex;
    this.#bytesInMemory += entry.record.length - this.#sizes[at]!;
    this.#entries.set(index - this.firstInMemory, entry);
    this.#terms[at] = entry.term;
    this.#sizes[at] = entry.record.length;
  }

  /** Removes the entries after `index`. */
  protected cutAfter(index: number): void {
    const left = Math.min(this.#terms.length, index - this.#base.index);
    this.#entries.truncate(Math.max(0, this.#entries.length - (this.#terms.length - left)));
    this.#terms.length = left;
    this.#sizes.length = left;
    this.#recountBytes();
  }

  /** Removes the entries up to and including `base`. */
  protected cutUpTo(base: LogPosition): void {
    const left = Math.max(0, this.lastIndex - base.index);
    if (this.#entries.length > left) this.#entries.dropFirst(this.#entries.length - left);
    this.#terms = this.#terms.slice(base.index - this.#base.index);
    this.#sizes = this.#sizes.slice(base.index - this.#base.index);
    this.#base = base;
    this.#recountBytes();
  }

  #recountBytes(): void {
    const sizes = this.#sizes.slice(this.#sizes.length - this.#entries.length);
    this.#bytesInMemory = sizes.reduce((sum, size) => sum + size, 0);
  }
}

/** A log that can return a range of entries without gaps. */
export interface ReadableLog extends BoundedLog {
  slice(from: number, to: number): Entry[];
}
