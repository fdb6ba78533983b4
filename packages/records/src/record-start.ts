import { isEscaped, separatorOf } from "./csv.ts";

/** A file that can be read at any offset. */
export interface RandomAccess {
  readonly size: number;
  /** Copies the bytes from `position` on into `into`, and returns their number: 0 at the end. */
  read(into: Uint8Array, position: number): number;
  /**
   * Loads a range for the reads that follow. Only a remote file has it: there, any other read is a
   * request that blocks the thread.
   */
  readonly prefetch?: (start: number, end: number) => Promise<void>;
}

/** The characters that separate the records of a file. */
export interface RecordBorders {
  readonly lineEnd: "\n" | "\r";
  /** The delimiter of CSV whose quoted fields may span lines. Without it, each line is a record. */
  readonly delimiter?: string | undefined;
  /** The `escape` option of CSV. */
  readonly escape?: string | undefined;
}

const WINDOW_BYTES = 64 * 1_024;
/** A window starts this far before the requested byte, because the scan also looks backwards. */
const LOOKBEHIND_BYTES = 64;
/** A run of this many bytes without a quote is assumed to be outside quoted fields. */
const QUOTELESS_BYTES = 512 * 1_024;
const QUOTE = 0x22;
const SPACE = 0x20;
const LINE_FEED = 0x0a;
const RETURN = 0x0d;

/**
 * Returns the offset of a record that starts at or after `position`, or the size of the file. Use
 * it to split a file for parallel readers. The result depends only on the file and the arguments,
 * so each record belongs to exactly one split. Memory use is constant, however long the records.
 *
 * In CSV, an offset alone does not show whether it is inside a quoted field, so this function
 * searches for a quote that does. A quote after text closes a field or is an ordinary character,
 * and a quote between a delimiter and text opens a field. If the result is still wrong, the
 * previous split ends inside quotes, which is an error and never a wrong result.
 */
export function recordStart(
  file: RandomAccess,
  position: number,
  { lineEnd, delimiter, escape }: RecordBorders,
): number {
  if (position <= 0) return 0;
  if (position >= file.size) return file.size;
  const window = new FileWindow(file);
  const end = lineEnd.charCodeAt(0);
  const found = delimiter
    ? unquotedLineEnd(window, position - 1, end, delimiter, escape === "\\")
    : window.indexOf(end, position - 1);
  return found < 0 ? file.size : found + 1;
}

/** Returns the offset of a line end that is outside quoted fields, or -1. */
function unquotedLineEnd(
  window: FileWindow,
  from: number,
  lineEnd: number,
  delimiter: string,
  hasEscapes: boolean,
): number {
  const [character, isSpaced] = separatorOf(delimiter);
  const separator = Buffer.from(character);
  const isSeparator = (at: number): boolean =>
    separator.every((byte, index) => window.at(at + index) === byte);
  const isFieldStart = (at: number): boolean => {
    let end = at;
    if (isSpaced) while (window.at(end - 1) === SPACE) end--;
    const before = window.at(end - 1);
    return before === lineEnd || before === LINE_FEED || isSeparator(end - separator.length);
  };
  const isFieldEnd = (at: number): boolean => {
    const byte = window.at(at);
    return byte === undefined || byte === LINE_FEED || byte === RETURN || isSeparator(at);
  };

  // Quotes at the starting point may be the tail of a longer run, so they prove nothing.
  let at = from;
  while (window.at(at) === QUOTE) at++;
  // `isQuoted` is the state at `at`, and undefined until a quote or `QUOTELESS_BYTES` decides it.
  for (let isQuoted: boolean | undefined; ;) {
    let quote: number;
    if (isQuoted === false) {
      quote = window.indexOf(QUOTE, at, Infinity, lineEnd);
      if (quote < 0 || window.at(quote) === lineEnd) return quote;
    } else {
      quote = window.indexOf(QUOTE, at, isQuoted ? Infinity : at + QUOTELESS_BYTES);
      if (quote < 0 && isQuoted) return -1;
      if (quote < 0) {
        isQuoted = false;
        continue;
      }
    }
    at = quote + 1;
    if (hasEscapes && isEscaped((index) => window.at(index), quote)) continue;
    while (window.at(at) === QUOTE) at++;
    // An even run of quotes is an empty field or escaped quotes, and changes nothing.
    if ((at - quote) % 2 === 0) continue;
    // A quote with a field border on both sides may open or close, so an unknown state stays so.
    if (isQuoted !== undefined) isQuoted = !isQuoted && isFieldStart(quote);
    else if (!isFieldStart(quote)) isQuoted = false;
    else if (!isFieldEnd(at)) isQuoted = true;
  }
}

/** Reads a file through one small buffer that follows the scan. */
class FileWindow {
  readonly #file: RandomAccess;
  readonly #buffer = Buffer.allocUnsafe(WINDOW_BYTES);
  #bytes = this.#buffer.subarray(0, 0);
  #start = 0;

  constructor(file: RandomAccess) {
    this.#file = file;
  }

  /** Returns the byte at an offset, or undefined outside the file. */
  at(position: number): number | undefined {
    return this.#moveTo(position) ? this.#bytes[position - this.#start] : undefined;
  }

  /** Returns the first offset in `[from, until)` that holds `byte` or `alternative`, or -1. */
  indexOf(byte: number, from: number, until = Infinity, alternative?: number): number {
    for (let at = from; at < until && this.#moveTo(at); at = this.#start + this.#bytes.length) {
      const rest = this.#bytes.subarray(at - this.#start, until - this.#start);
      const first = rest.indexOf(byte);
      const before = first < 0 ? rest : rest.subarray(0, first);
      const other = alternative === undefined ? -1 : before.indexOf(alternative);
      if (other >= 0) return at + other;
      if (first >= 0) return at + first;
    }
    return -1;
  }

  /** Loads the bytes around an offset, and returns whether the file has that offset. */
  #moveTo(position: number): boolean {
    if (position < 0 || position >= this.#file.size) return false;
    if (position >= this.#start && position < this.#start + this.#bytes.length) return true;
    this.#start = Math.max(0, position - LOOKBEHIND_BYTES);
    const into = this.#buffer.subarray(0, this.#file.size - this.#start);
    let length = 0;
    while (length < into.length) {
      const count = this.#file.read(into.subarray(length), this.#start + length);
      if (count === 0) break;
      length += count;
    }
    this.#bytes = into.subarray(0, length);
    return position < this.#start + length;
  }
}
