/** Consecutive rows that can be encoded as JSON lines. */
interface Lines {
  readonly count: number;
  line(row: number): string;
}

/**
 * Finds the offsets that the rows of a row group would have as JSON lines. Few jobs need them, and
 * earlier rows are no longer in memory, so those are decoded a second time on demand.
 */
export class LineOffsets {
  readonly #parts: Iterator<Lines, void>;
  #part: Lines | undefined;
  /** The number of the row after `#part`. */
  #partEnd: number;
  /** The last row whose offset is known. */
  #row: number;
  #offset: number;

  /** @param parts The rows from `firstRow` on, which is at `offset`. */
  constructor(parts: Iterator<Lines, void>, firstRow: number, offset: number) {
    this.#parts = parts;
    this.#row = this.#partEnd = firstRow;
    this.#offset = offset;
  }

  /** Returns the offset of a row. Calls must not go back to an earlier row. */
  offsetOf(row: number): number {
    for (; this.#row < row; this.#row++) {
      while (this.#partEnd <= this.#row) {
        this.#part = this.#parts.next().value!;
        this.#partEnd += this.#part.count;
      }
      const part = this.#part!;
      this.#offset += Buffer.byteLength(part.line(this.#row - this.#partEnd + part.count));
    }
    return this.#offset;
  }

  /** Records the offset of a row, which saves `offsetOf` from encoding the rows before it. */
  set(row: number, offset: number): void {
    this.#row = row;
    this.#offset = offset;
  }
}
