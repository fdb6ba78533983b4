import { MAX_CELLS, MAX_RECORDS } from "./scanner.ts";

/** One field of a window of consecutive records, in the forms that its reader wants. */
export class Vector {
  readonly name: string;
  /** The index in its reader's list of vectors, which only grows. */
  readonly position: number;
  wantsNumbers: boolean = false;
  wantsTexts: boolean = false;
  /** NaN and undefined mark the values that need a slower way. */
  numbers: Float64Array = new Float64Array();
  texts: (string | undefined)[] = [];

  constructor(name: string, position: number) {
    this.name = name;
    this.position = position;
  }

  /** Makes room for a window of `count` records. */
  reserve(count: number): void {
    if (this.wantsNumbers && this.numbers.length < count)
      this.numbers = new Float64Array(2 * count);
    if (this.wantsTexts && this.texts.length < count)
      this.texts = Array<undefined>(2 * count).fill(undefined);
  }
}

/** A batch of records whose fields can be decoded into vectors. */
export interface ColumnSource {
  /** Decodes a window of up to `limit` records from `first`. Returns its size, at least 1. */
  decode(vectors: readonly Vector[], first: number, limit: number): number;
  /** Reads a value that the window's vector lacks. Undefined means that it needs the parser. */
  otherText(vector: Vector, index: number): string | undefined;
  otherNumber?(vector: Vector, index: number): number | undefined;
}

/** The most records in a window, which bounds the memory of this many vectors. */
export function maxWindow(vectors: number): number {
  return Math.max(1, Math.min(MAX_RECORDS, Math.floor(MAX_CELLS / vectors)));
}
