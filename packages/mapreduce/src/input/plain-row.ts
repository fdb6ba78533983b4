import type { CsvFormat } from "./input.ts";

const QUOTE = 0x22;
const BACKSLASH = 0x5c;
const LINE_FEED = 0x0a;
const RETURN = 0x0d;
const MINUS = 0x2d;
const ZERO = 0x30;
/** With at most this many digits, the digits and the power of ten are both exact. */
const MAX_EXACT_DIGITS = 15;
const POWERS_OF_TEN = Array.from({ length: MAX_EXACT_DIGITS + 1 }, (_, n) => Number(`1e${n}`));

/** How the built-in parser of a format splits rows. */
export interface PlainSyntax {
  readonly delimiter: number;
  readonly hasQuoting: boolean;
}

/**
 * Keyed by the parser function and not by the format, because a custom input may replace the parser
 * and keep the rest of the format.
 */
const syntaxes = new WeakMap<object, PlainSyntax>();

/** Marks a built-in parser as one whose rows `PlainRow` may split instead, and returns it. */
export function withPlainRows(
  fields: CsvFormat["fields"],
  delimiter: string,
  quoting: boolean | undefined,
): CsvFormat["fields"] {
  if (Buffer.byteLength(delimiter) === 1) {
    syntaxes.set(fields, { delimiter: delimiter.charCodeAt(0), hasQuoting: quoting !== false });
  }
  return fields;
}

export function plainSyntaxOf(csv: Readonly<Record<"fields", object>>): PlainSyntax | undefined {
  return syntaxes.get(csv.fields);
}

/**
 * Finds the fields of a CSV row in its bytes, so that only the fields that a job reads are decoded.
 * It handles rows in which each field is a range of bytes, and leaves the others to the parser.
 */
export class PlainRow {
  /** The range of each field of the current row, without its quotes. */
  readonly starts: Uint32Array;
  readonly ends: Uint32Array;
  readonly #syntax: PlainSyntax;

  constructor(syntax: PlainSyntax, columns: number) {
    this.#syntax = syntax;
    this.starts = new Uint32Array(columns);
    this.ends = new Uint32Array(columns);
  }

  /** Returns false for a row with an escape, a quoted line end or another number of fields. */
  split(bytes: Uint8Array, start: number, end: number): boolean {
    const { starts, ends } = this;
    const { delimiter, hasQuoting } = this.#syntax;
    for (let field = 0, at = start; field < starts.length; field++, at++) {
      if (hasQuoting && at < end && bytes[at] === QUOTE) {
        starts[field] = ++at;
        at = endOfQuoted(bytes, at, end);
        if (at === end || bytes[at] !== QUOTE) return false;
        ends[field] = at++;
        if (at < end && bytes[at] !== delimiter) return false;
      } else {
        starts[field] = at;
        while (at < end && bytes[at] !== delimiter) at++;
        ends[field] = at;
      }
      if (at === end) return field === starts.length - 1;
    }
    return false;
  }

  /** Parses a field such as `-12.5`. Returns undefined for any other form, or too many digits. */
  number(bytes: Uint8Array, field: number, decimalSeparator: number): number | undefined {
    const end = this.ends[field]!;
    let at = this.starts[field]!;
    const isNegative = at < end && bytes[at] === MINUS;
    if (isNegative) at++;
    let value = 0;
    let digits = 0;
    let integerDigits = -1;
    for (; at < end; at++) {
      const digit = bytes[at]! - ZERO;
      if (digit >= 0 && digit <= 9) {
        value = 10 * value + digit;
        digits++;
      } else if (bytes[at] === decimalSeparator && integerDigits < 0) {
        integerDigits = digits;
      } else {
        return undefined;
      }
    }
    if (digits === 0 || digits > MAX_EXACT_DIGITS) return undefined;
    if (integerDigits >= 0) value /= POWERS_OF_TEN[digits - integerDigits]!;
    return isNegative ? -value : value;
  }
}

/** Returns the position of the first byte that is not ordinary text within quotes, or `end`. */
function endOfQuoted(bytes: Uint8Array, start: number, end: number): number {
  for (let at = start; at < end; at++) {
    const byte = bytes[at];
    if (byte === QUOTE || byte === BACKSLASH || byte === LINE_FEED || byte === RETURN) return at;
  }
  return end;
}
