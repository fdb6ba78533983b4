import { csvSplitter } from "./csv.ts";
import { type RecordBatch, RecordCutter } from "./record-cutter.ts";

/**
 * How the inspected bytes relate to the file.
 *
 * - `whole`: they are the entire file.
 * - `partial`: more bytes can be requested.
 * - `final`: more bytes may exist, but the decision must be made from the complete rows so far.
 */
export type Extent = "whole" | "partial" | "final";

/** Thrown when a decision needs a row that is not in the `partial` bytes. */
export class NeedMoreBytes extends Error {}

/** A row near the start of a CSV file that is not blank. */
export interface HeadRow {
  readonly bytes: Buffer;
  /** The trimmed fields. A row with invalid quoting has its entire text as one field. */
  readonly cells: readonly string[];
  /** The error from parsing a row with invalid quoting. */
  readonly error: Error | undefined;
  /** Whether every delimiter is followed by a space. */
  readonly isSpaced: boolean;
  /** The number of rows above, blank and skipped ones included. */
  readonly rowsAbove: number;
  /** Offset of the row's line end. */
  readonly end: number;
}

/** A row above the header that is not blank. */
export type SkippedRow = Pick<HeadRow, "bytes" | "rowsAbove">;

interface HeadLayout {
  readonly head: Buffer;
  readonly extent: Extent;
  readonly lineEnd: "\n" | "\r";
  /** Offset of the line end of Excel's `sep=` line, or 0 without one. */
  readonly from: number;
  readonly skipRows: number;
  readonly quoting: boolean;
  readonly escape: string | undefined;
}

const FIRST_CUT_BYTES = 512;
const BLANK = /^[\s,;|]*$/;

/** The first rows of a CSV file under one delimiter, parsed on demand. */
export class HeadRows {
  readonly #layout: HeadLayout;
  readonly #split: (record: string) => string[];
  readonly #records: Iterator<{ readonly start: number; readonly end: number }>;
  readonly #rows: HeadRow[] = [];
  /** Rows cut so far. Starts at -1 after a `sep=` line, whose line end is cut as an empty row. */
  #count: number;
  /** Offset of the line end of the last row that `skipRows` skips. Set by the first `at`. */
  skippedEnd: number;
  /** The rows that `skipRows` skips. Set by the first `at`. */
  readonly skipped: SkippedRow[] = [];

  constructor(layout: HeadLayout, delimiter: string) {
    this.#layout = layout;
    this.#split = csvSplitter(delimiter, layout.quoting, layout.escape);
    this.#records = cutRecords(layout, delimiter);
    this.#count = layout.from > 0 ? -1 : 0;
    this.skippedEnd = layout.from;
  }

  /**
   * Returns a row, not counting blank and skipped ones, or undefined after the last.
   *
   * @throws {NeedMoreBytes}
   */
  at(index: number): HeadRow | undefined {
    while (this.#rows.length <= index) {
      const next = this.#records.next();
      if (!next.done) this.#add(next.value.start, next.value.end);
      else if (this.#layout.extent === "partial") throw new NeedMoreBytes();
      else return undefined;
    }
    return this.#rows[index];
  }

  /** Returns the number of fields in a row, or 0 after the last row. */
  width(index: number): number {
    return this.at(index)?.cells.length ?? 0;
  }

  #add(start: number, end: number): void {
    const rowsAbove = this.#count++;
    const bytes = this.#layout.head.subarray(start, end);
    const text = bytes.toString();
    if (rowsAbove < this.#layout.skipRows) {
      this.skippedEnd = end;
      if (!BLANK.test(text)) this.skipped.push({ bytes, rowsAbove });
      return;
    }
    if (BLANK.test(text)) return;
    let fields = [text];
    let error: Error | undefined;
    try {
      fields = this.#split(text);
    } catch (thrown) {
      error = thrown as Error;
    }
    const cells = fields.map((field) => field.trim());
    if (cells.every((cell) => cell === "")) return;
    const isSpaced = fields.slice(1).every((field) => field.startsWith(" "));
    this.#rows.push({ bytes, cells, error, isSpaced, rowsAbove, end });
  }
}

function* cutRecords(
  { head, extent, lineEnd, from, quoting, escape }: HeadLayout,
  delimiter: string,
): Generator<{ readonly start: number; readonly end: number }> {
  const length = head.length - from;
  const cutter = new RecordCutter({
    maxRecordBytes: length,
    lineEnd,
    delimiter,
    isMultiline: quoting,
    escape,
    offset: from,
  });
  // Most layouts are certain after two rows, and each candidate delimiter cuts them again.
  for (let at = from, bytes = FIRST_CUT_BYTES; at < head.length; at += bytes, bytes *= 2) {
    cutter.filled(head.copy(cutter.room(bytes), 0, at));
    for (let batch = cutter.cut(); batch.count > 0; batch = cutter.cut()) yield* rangesOf(batch);
  }
  if (extent !== "whole") return;
  try {
    yield* rangesOf(cutter.last());
  } catch {
    // A quote is never closed. Parsing the row reports that, here or when the record is read.
    yield { start: cutter.position, end: head.length };
  }
}

function* rangesOf({
  starts,
  ends,
  count,
  offset,
}: RecordBatch): Generator<{ readonly start: number; readonly end: number }> {
  for (let at = 0; at < count; at++) yield { start: offset + starts[at]!, end: offset + ends[at]! };
}
