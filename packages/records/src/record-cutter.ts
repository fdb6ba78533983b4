import { separatorOf } from "./csv.ts";
import { type RecordPlace, RecordsError } from "./records-error.ts";

/** Records that are ranges of one buffer. */
export interface RecordBatch {
  readonly bytes: Uint8Array;
  /** Record `i` is `bytes` from `starts[i]` to before `ends[i]`. */
  readonly starts: Uint32Array;
  readonly ends: Uint32Array;
  readonly count: number;
  /** Where in what is read `bytes` begins. */
  readonly offset: number;
  /** Ends of lines before the first record; NaN if nobody knows. */
  readonly line: number;
}

export interface CutOptions {
  /** A longer record is an error, or left out and told to `onTooLarge` when that is there. */
  readonly maxRecordBytes: number;
  readonly onTooLarge?: ((offset: number, bytes: number) => void) | undefined;
  /**
   * What ends a line: a line feed, with or without a carriage return before it, or a carriage return
   * alone, as old spreadsheets of Macs write it.
   *
   * @default "\n"
   */
  readonly lineEnd?: "\n" | "\r";
  /** Of CSV whose quoted fields may have ends of lines in them; else each line is a record. */
  readonly delimiter?: string | undefined;
  /** Leaves out records of nothing but spaces, tabs and delimiters. @default false */
  readonly skipsBlank?: boolean;
  /** Where in what is read the bytes begin. @default 0 */
  readonly offset?: number;
  /** Ends of lines before that; NaN if nobody knows. @default 0 */
  readonly line?: number;
}

const LINE_FEED = 0x0a;
const RETURN = 0x0d;
const QUOTE = 0x22;
const SPACE = 0x20;
const TAB = 0x09;
const MAX_BATCH_RECORDS = 65_536;
const FIRST_CAPACITY = 1_024;

/**
 * Cuts bytes into records, wherever the pieces begin in which they come. It does no I/O: put bytes into
 * `room()`, say how many with `filled()`, then take batches with `cut()` until one is empty, and at the
 * very end `last()`. A batch is valid until the next call. Memory: the largest piece and one record.
 *
 * In CSV, a quote opens a field only at its beginning (RFC 4180); elsewhere it is a character like any
 * other, so an inch mark swallows nothing.
 */
export class RecordCutter {
  readonly #options: CutOptions;
  readonly #end: number;
  readonly #separator: Uint8Array | undefined;
  readonly #isSpaced: boolean = false;
  #starts = new Uint32Array(FIRST_CAPACITY);
  #ends = new Uint32Array(FIRST_CAPACITY);
  #bytes: Buffer = Buffer.alloc(0);
  /** The part of `#bytes` that is filled. */
  #view: Buffer = this.#bytes;
  /** Where in what is read `#bytes` begins. */
  #offset: number;
  /** Where the next record begins, and the ends of lines up to there. */
  #start = 0;
  #lines = 0;
  /** All before it was looked at. */
  #at = 0;
  /** The next end of a line and the next quote from `#at` on, if they were looked for. */
  #nextEnd = -1;
  #nextQuote = -1;
  #isInQuotes = false;
  #linesInRecord = 0;
  /** Bytes of the record that were dropped as it is too large; they lie before `#start`. */
  #dropped = 0;

  constructor(options: CutOptions) {
    this.#options = options;
    this.#end = options.lineEnd === "\r" ? RETURN : LINE_FEED;
    if (options.delimiter !== undefined) {
      const [separator, isSpaced] = separatorOf(options.delimiter);
      this.#separator = Buffer.from(separator);
      this.#isSpaced = isSpaced;
    }
    this.#offset = options.offset ?? 0;
    this.#lines = options.line ?? 0;
  }

  /** Where the next record begins: to read on from there. */
  get position(): number {
    return this.#offset + this.#start - this.#dropped;
  }

  /** Ends of lines before the next record; NaN if nobody knows. */
  get line(): number {
    return this.#lines;
  }

  /** Whether there are bytes of a record that is not complete. */
  get isInRecord(): boolean {
    return this.#view.length > this.#start || this.#dropped > 0;
  }

  /** Where the next bytes are to be put, at most `bytes` of them. Ends the last batch. */
  room(bytes: number): Uint8Array {
    const { maxRecordBytes } = this.#options;
    const filled = this.#view.length;
    // A CR may yet be part of the line's end: one byte more is not too large for certain.
    if (this.#dropped > 0 || filled - this.#start > maxRecordBytes + 1) this.#drop();
    if (this.#start > 0) this.#shift();
    const left = this.#view.length;
    if (this.#bytes.length - left < bytes) {
      const larger = Buffer.allocUnsafe(2 * left + bytes + FIRST_CAPACITY);
      this.#bytes.copy(larger, 0, 0, left);
      this.#bytes = larger;
    }
    return this.#bytes.subarray(left, left + bytes);
  }

  /** So many bytes were put into `room()`. */
  filled(count: number): void {
    this.#view = this.#bytes.subarray(0, this.#view.length + count);
    this.#nextEnd = this.#nextQuote = -1;
  }

  /** The next records that are complete; none when bytes are needed. */
  cut(): RecordBatch {
    const { skipsBlank = false, maxRecordBytes } = this.#options;
    const bytes = this.#bytes;
    let count = 0;
    let line = 0;
    while (count < MAX_BATCH_RECORDS) {
      const lineEnd = this.#separator ? this.#nextOutsideQuotes(false) : this.#nextLineEnd();
      if (lineEnd < 0) break;
      const start = this.#start;
      const hasReturn = this.#end === LINE_FEED && lineEnd > start && bytes[lineEnd - 1] === RETURN;
      const end = hasReturn ? lineEnd - 1 : lineEnd;
      if (this.#dropped > 0 || end - start > maxRecordBytes) this.#tooLarge(start, end);
      else if (!skipsBlank || !this.#isBlank(start, end)) {
        if (count === 0) line = this.#lines;
        if (count === this.#starts.length) this.#grow();
        this.#starts[count] = start;
        this.#ends[count] = end;
        count += 1;
      }
      this.#begin(lineEnd + 1);
    }
    return this.#batch(count, line);
  }

  /** What is left at the end: a record without an end of line. */
  last(): RecordBatch {
    // A quote as the last byte closes its field.
    if (this.#isInQuotes) this.#nextOutsideQuotes(true);
    const start = this.#start;
    const end = this.#view.length;
    if (start === end && this.#dropped === 0) return this.#batch(0, 0);
    if (this.#isInQuotes) {
      const message = "a field begins with a quote that is not closed up to the end";
      throw new RecordsError("invalid-input", message, { place: this.#place() });
    }
    const line = this.#lines;
    const { skipsBlank = false, maxRecordBytes } = this.#options;
    const isTooLarge = this.#dropped > 0 || end - start > maxRecordBytes;
    if (isTooLarge) this.#tooLarge(start, end);
    this.#begin(end);
    if (isTooLarge || (skipsBlank && this.#isBlank(start, end))) return this.#batch(0, 0);
    this.#starts[0] = start;
    this.#ends[0] = end;
    return this.#batch(1, line);
  }

  #isBlank(start: number, end: number): boolean {
    const delimiter = this.#separator?.[0];
    for (let at = start; at < end; at++) {
      const byte = this.#bytes[at];
      if (byte !== SPACE && byte !== TAB && byte !== delimiter) return false;
    }
    return true;
  }

  #begin(start: number): void {
    this.#start = this.#at = start;
    this.#lines += 1 + this.#linesInRecord;
    this.#linesInRecord = 0;
  }

  #nextLineEnd(): number {
    const lineEnd = this.#view.indexOf(this.#end, this.#at);
    if (lineEnd < 0) this.#at = this.#view.length;
    return lineEnd;
  }

  /** The end of a line that is in no quoted field. Positions beyond the view mean: none is there. */
  #nextOutsideQuotes(isLast: boolean): number {
    const view = this.#view;
    for (;;) {
      if (this.#nextQuote < this.#at) this.#nextQuote = found(view, QUOTE, this.#at);
      if (this.#nextEnd < this.#at) this.#nextEnd = found(view, this.#end, this.#at);
      const quote = this.#nextQuote;
      if (this.#isInQuotes) {
        while (this.#nextEnd < quote) {
          this.#linesInRecord += 1;
          this.#nextEnd = found(view, this.#end, this.#nextEnd + 1);
        }
        // Whether it is a doubled one is told by what follows.
        if (quote >= view.length - (isLast ? 0 : 1)) {
          this.#at = quote;
          return -1;
        }
        const isDoubled = view[quote + 1] === QUOTE;
        this.#at = quote + (isDoubled ? 2 : 1);
        this.#isInQuotes = isDoubled;
      } else if (quote < this.#nextEnd) {
        this.#isInQuotes = this.#opensField(quote);
        this.#at = quote + 1;
      } else {
        this.#at = this.#nextEnd;
        return this.#nextEnd < view.length ? this.#nextEnd : -1;
      }
    }
  }

  #opensField(quote: number): boolean {
    const separator = this.#separator as Uint8Array;
    let end = quote;
    while (this.#isSpaced && end > this.#start && this.#view[end - 1] === SPACE) end--;
    if (end === this.#start) return this.#dropped === 0;
    const from = end - separator.length;
    return from >= this.#start && separator.every((byte, at) => this.#view[from + at] === byte);
  }

  /** Moves what is left of a record to the beginning. */
  #shift(): void {
    const start = this.#start;
    this.#bytes.copyWithin(0, start, this.#view.length);
    this.#view = this.#bytes.subarray(0, this.#view.length - start);
    this.#offset += start;
    this.#at -= start;
    this.#start = 0;
    this.#nextEnd = this.#nextQuote = -1;
  }

  /** Forgets the beginning of a record that is too large, but for what tells how it goes on. */
  #drop(): void {
    if (!this.#options.onTooLarge) this.#tooLarge(this.#start, this.#view.length);
    const kept = Math.max(this.#start, Math.min(this.#at, this.#view.length) - KEPT_BYTES);
    this.#dropped += kept - this.#start;
    this.#start = kept;
  }

  #tooLarge(start: number, end: number): void {
    const { onTooLarge, maxRecordBytes } = this.#options;
    const bytes = this.#dropped + end - start;
    if (!onTooLarge) {
      const why = this.#isInQuotes ? "; it has a field whose quote is not closed" : "";
      const message = `a record of ${bytes} bytes or more is longer than maxRecordBytes, ${maxRecordBytes}${why}`;
      throw new RecordsError("record-too-large", message, { place: this.#place() });
    }
    onTooLarge(this.#offset + start - this.#dropped, bytes);
    this.#dropped = 0;
  }

  #place(): RecordPlace {
    const offset = this.position;
    return Number.isNaN(this.#lines) ? { offset } : { offset, line: this.#lines + 1 };
  }

  #grow(): void {
    const [starts, ends] = [this.#starts, this.#ends];
    this.#starts = new Uint32Array(Math.min(4 * starts.length, MAX_BATCH_RECORDS));
    this.#ends = new Uint32Array(this.#starts.length);
    this.#starts.set(starts);
    this.#ends.set(ends);
  }

  #batch(count: number, line: number): RecordBatch {
    const { buffer, byteOffset, length } = this.#bytes;
    return {
      // No Buffer, whose parts cost more to make: each copy of a longer record makes one.
      bytes: new Uint8Array(buffer, byteOffset, length),
      starts: this.#starts,
      ends: this.#ends,
      count,
      offset: this.#offset,
      line,
    };
  }
}

/**
 * The line that a record begins in, from 1 on; NaN if nobody knows.
 *
 * @internal
 */
export function lineOf(
  { bytes, starts, line }: RecordBatch,
  index: number,
  lineEnd = "\n",
): number {
  const view = Buffer.from(bytes.buffer, bytes.byteOffset, starts[index]);
  let lines = line + 1;
  for (let at = view.indexOf(lineEnd, starts[0]); at >= 0; at = view.indexOf(lineEnd, at + 1)) {
    lines += 1;
  }
  return lines;
}

/** A delimiter of any character before a quote, or a CR before the line feed. */
const KEPT_BYTES = 4;

function found(view: Buffer, byte: number, from: number): number {
  const at = view.indexOf(byte, from);
  return at < 0 ? view.length : at;
}
