import type { Frame } from "./frame.ts";

/** A range of the plaintext, and the frame that holds its current bytes. */
export interface Extent {
  readonly start: number;
  readonly end: number;
  readonly frame: Frame;
}

/** Maps plaintext positions to frames. Where frames overlap, the later one wins. Gaps are zeros. */
export class Extents {
  /** Sorted and disjoint. */
  readonly #all: Extent[] = [];

  get count(): number {
    return this.#all.length;
  }

  add(frame: Frame): void {
    const added = { start: frame.position, end: frame.position + frame.length, frame };
    const last = this.#all.at(-1);
    if (!last || last.end <= added.start) this.#all.push(added);
    else this.#replace(added.start, added.end, [added]);
  }

  truncate(size: number): void {
    this.#replace(size, Infinity, []);
  }

  /** Returns the extents that overlap a range, in order. */
  overlapping(start: number, end: number): readonly Extent[] {
    const from = this.#firstEndingAfter(start);
    let to = from;
    while ((this.#all[to]?.start ?? Infinity) < end) to++;
    return this.#all.slice(from, to);
  }

  #replace(start: number, end: number, replacement: readonly Extent[]): void {
    const replaced = this.overlapping(start, end);
    const first = replaced[0];
    const last = replaced.at(-1);
    const before = first && first.start < start ? [{ ...first, end: start }] : [];
    const after = last && last.end > end ? [{ ...last, start: end }] : [];
    const from = this.#firstEndingAfter(start);
    this.#all.splice(from, replaced.length, ...before, ...replacement, ...after);
  }

  #firstEndingAfter(position: number): number {
    let low = 0;
    let high = this.#all.length;
    while (low < high) {
      const middle = (low + high) >> 1;
      if ((this.#all[middle]?.end ?? Infinity) <= position) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}
