import type { DecodedArray } from "hyparquet";
import { type ColumnPages, countNulls, type Page, VALUE_HEAP_BYTES } from "./column-pages.ts";

/**
 * Consecutive entries of one page. Each value, null and empty list is an entry, with a definition
 * level and a repetition level. Repetition level 0 starts a row.
 */
export interface Entries {
  /** The values, without nulls. */
  readonly values: DecodedArray;
  readonly definitions: Uint8Array;
  readonly repetitions: Uint8Array;
}

/** Reads whole rows from the pages of one leaf of the schema. */
export class LeafCursor {
  readonly #pages: ColumnPages;
  #page: Page | undefined;
  /** The positions of the next entry and the next value in the page. */
  #entry = 0;
  #value = 0;

  constructor(pages: ColumnPages) {
    this.#pages = pages;
  }

  /** Counts the next rows that start in one page and need about `heapBytes`. At least 1. */
  rowsWithin(maxRows: number, heapBytes: number): number {
    const page = this.#currentPage();
    if (!page) throw new Error("it has fewer values than the row group has rows");
    const { entries, definitions, repetitions, hasNulls, lengthOf } = page;
    const isRepeated = repetitions.length > 0;
    if (!isRepeated && !lengthOf) {
      return Math.min(maxRows, entries - this.#entry, Math.ceil(heapBytes / VALUE_HEAP_BYTES));
    }
    const { maxDefinition } = this.#pages;
    let rows = 0;
    let bytes = 0;
    for (let at = this.#entry, value = this.#value; at < entries && bytes < heapBytes; at++) {
      if ((!isRepeated || repetitions[at] === 0) && ++rows === maxRows) break;
      bytes += VALUE_HEAP_BYTES;
      if (lengthOf && (!hasNulls || definitions[at] === maxDefinition)) bytes += lengthOf(value++);
    }
    if (rows === 0) throw new Error("its first page does not start with a row");
    return rows;
  }

  /** Reads rows that `rowsWithin` has counted. The last row's list can continue on later pages. */
  read(rows: number): Entries[] {
    const page = this.#page!;
    if (page.repetitions.length === 0) return [this.#take(page, this.#entry + rows)];
    const parts = [this.#take(page, this.#endOfRows(page, rows))];
    for (
      let next = this.#currentPage();
      next?.repetitions[this.#entry];
      next = this.#currentPage()
    ) {
      parts.push(this.#take(next, this.#endOfRows(next, 0)));
    }
    return parts;
  }

  #currentPage(): Page | undefined {
    if (this.#page && this.#entry < this.#page.entries) return this.#page;
    this.#page = undefined; // It can be collected while the next is decompressed.
    this.#entry = this.#value = 0;
    return (this.#page = this.#pages.next());
  }

  #endOfRows({ entries, repetitions }: Page, rows: number): number {
    for (let at = this.#entry, started = 0; at < entries; at++) {
      if (repetitions[at] === 0 && started++ === rows) return at;
    }
    return entries;
  }

  #take(page: Page, end: number): Entries {
    const definitions = page.definitions.subarray(this.#entry, end);
    const repetitions = page.repetitions.subarray(this.#entry, end);
    const nulls = page.hasNulls ? countNulls(definitions, this.#pages.maxDefinition) : 0;
    const firstValue = this.#value;
    this.#value += end - this.#entry - nulls;
    this.#entry = end;
    return { values: page.values(firstValue, this.#value), definitions, repetitions };
  }
}
