import { compareKeys, type KeyRange } from "./key-range.ts";

/** Maximum number of ranges in a leaf. A larger leaf is split in two. */
const MAX_LEAF = 256;

/** The position of a range in a `RangeList`. */
export interface Position {
  leaf: number;
  index: number;
}

/**
 * A sorted list of contiguous ranges, stored in leaves of up to 256. A lookup is two binary
 * searches. A change shifts at most one leaf and the array of leaves.
 */
export class RangeList {
  readonly #leaves: KeyRange[][];
  #size: number;

  /** `ranges` must be non-empty and contiguous, and must start at the empty key. */
  constructor(ranges: readonly KeyRange[]) {
    this.#size = ranges.length;
    this.#leaves = [];
    for (let at = 0; at < ranges.length; at += MAX_LEAF / 2) {
      this.#leaves.push(ranges.slice(at, at + MAX_LEAF / 2));
    }
  }

  get size(): number {
    return this.#size;
  }

  /** Finds the range that contains the first `length` bytes of `bytes`. Does not allocate. */
  find(bytes: Uint8Array, length: number): KeyRange {
    const leaf = this.#leaves[this.#leafOf(bytes, length)] as KeyRange[];
    return leaf[indexIn(leaf, bytes, length)] as KeyRange;
  }

  positionOf(bytes: Uint8Array, length: number): Position {
    const leaf = this.#leafOf(bytes, length);
    return { leaf, index: indexIn(this.#leaves[leaf] as KeyRange[], bytes, length) };
  }

  at({ leaf, index }: Position): KeyRange {
    return this.#leaves[leaf]?.[index] as KeyRange;
  }

  /** Returns the next position, or undefined after the last one. */
  next({ leaf, index }: Position): Position | undefined {
    if (index + 1 < (this.#leaves[leaf] as KeyRange[]).length) return { leaf, index: index + 1 };
    return leaf + 1 < this.#leaves.length ? { leaf: leaf + 1, index: 0 } : undefined;
  }

  lastOf(leaf: number): Position {
    return { leaf, index: (this.#leaves[leaf] as KeyRange[]).length - 1 };
  }

  replace({ leaf, index }: Position, range: KeyRange): void {
    (this.#leaves[leaf] as KeyRange[])[index] = range;
  }

  insertAfter({ leaf, index }: Position, range: KeyRange): void {
    const ranges = this.#leaves[leaf] as KeyRange[];
    ranges.splice(index + 1, 0, range);
    this.#size++;
    if (ranges.length > MAX_LEAF) this.#leaves.splice(leaf + 1, 0, ranges.splice(MAX_LEAF / 2));
  }

  remove({ leaf, index }: Position): void {
    const ranges = this.#leaves[leaf] as KeyRange[];
    ranges.splice(index, 1);
    this.#size--;
    if (ranges.length === 0) this.#leaves.splice(leaf, 1);
  }

  #leafOf(bytes: Uint8Array, length: number): number {
    let low = 0;
    let high = this.#leaves.length - 1;
    while (low < high) {
      const middle = (low + high + 1) >>> 1;
      const first = (this.#leaves[middle] as KeyRange[])[0] as KeyRange;
      if (compareKeys(bytes, length, first.start) >= 0) low = middle;
      else high = middle - 1;
    }
    return low;
  }
}

function indexIn(ranges: readonly KeyRange[], bytes: Uint8Array, length: number): number {
  let low = 0;
  let high = ranges.length - 1;
  while (low < high) {
    const middle = (low + high + 1) >>> 1;
    if (compareKeys(bytes, length, (ranges[middle] as KeyRange).start) >= 0) low = middle;
    else high = middle - 1;
  }
  return low;
}
