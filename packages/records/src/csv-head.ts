import { isUtf8 } from "node:buffer";
import { is, type OptionRules } from "@quorate/runtime/options/internal";
import { csvColumnNames } from "./column-names.ts";
import { checkDelimiter } from "./csv.ts";
import {
  AmbiguousCsv,
  checkSkippedRow,
  detectDelimiter,
  detectHeader,
  type Hints,
} from "./csv-detect.ts";
import { type Extent, type HeadRow, HeadRows, NeedMoreBytes } from "./csv-head-rows.ts";
import { INVALID_TEXT } from "./invalid-text.ts";
import type { NumberFormat } from "./number.ts";
import { RecordsError, validate } from "./records-error.ts";

export interface CsvOptions {
  /**
   * The field delimiter, one character. If a space follows it (`", "`), spaces before a field are
   * ignored.
   *
   * @default taken from Excel's `sep=;` line, or detected from the first rows
   */
  readonly delimiter?: string | undefined;
  /**
   * Whether the file has a header. If this is not set, a first row that looks like a record is an
   * error.
   *
   * A header may contain years, dates above values that are not dates, and three or more
   * consecutive integers (or `0,1`), as pivot tables do. Any other number, amount, percentage or
   * date in it needs `true`, or `fields` that the row contains. `false` requires `columns`.
   *
   * @default true, or false if `columns` is set
   */
  readonly header?: boolean | undefined;
  /**
   * The number of rows to skip at the start of the file, such as titles. Blank rows count, and
   * Excel's `sep=;` line does not. Any value, including 0, turns off the detection of titles.
   *
   * @default titles are detected, and a row that could also be the header is an error
   */
  readonly skipRows?: number | undefined;
  /**
   * The number of rows in the header. The cells of a column are joined with spaces, and a merged
   * cell applies to each column that it spans: `Sales` above `Q1` becomes `Sales Q1`.
   *
   * @default 1
   */
  readonly headerRows?: number | undefined;
  /** Column names for a file without a header. With `header: true`, they replace the header's. */
  readonly columns?: readonly string[] | undefined;
  /**
   * Whether a field that starts with a quote is a quoted field. With false, quotes are ordinary
   * characters and each line is a row, as in the TSV that many databases export.
   *
   * @default true, but a TSV record whose lines could each be a row is invalid
   */
  readonly quoting?: boolean | undefined;
  /**
   * The character that precedes a quote inside a quoted field. With a backslash, which Spark writes
   * by default, `\"` is a quote and `\\` is one backslash.
   *
   * @default a second quote
   */
  readonly escape?: '"' | "\\" | undefined;
}

export const CSV_OPTION_RULES: OptionRules<CsvOptions> = {
  delimiter: is.string,
  header: is.boolean,
  skipRows: is.integer({ min: 0 }),
  headerRows: is.integer({ min: 1 }),
  columns: is.arrayOf(is.nonEmptyString),
  quoting: is.boolean,
  escape: is.oneOf('"', "\\"),
};

/** The layout of a CSV file, as determined from its first rows and the options. */
export interface CsvHead {
  readonly delimiter: string;
  /** Whether the delimiter was detected, as opposed to set by an option or a `sep=;` line. */
  readonly isDelimiterGuessed: boolean;
  /** The line end to cut records with. */
  readonly lineEnd: "\n" | "\r";
  /** Unique column names. Empty for an empty file, and undefined if the columns have no names. */
  readonly columns: readonly string[] | undefined;
  /** Offset at which the titles and the header end, before the last line end. */
  readonly offset: number;
  /** The number of line ends before `offset`. */
  readonly line: number;
  /** The number of titles and other rows skipped above the header, not counting blank rows. */
  readonly skippedRows: number;
}

/** The options of `readCsvHead`. */
export interface CsvHeadOptions extends CsvOptions, NumberFormat {
  /** Columns that the caller will read. A row that has them all is the header. */
  readonly expectedNames?: readonly string[] | undefined;
  /** Takes the first row as the header if in doubt, for formats that have no options to set. */
  readonly isLenient?: boolean | undefined;
}

/**
 * Validates the CSV options, and ignores other keys.
 *
 * @throws {RecordsError} `invalid-option`
 */
export function checkCsvOptions(options: CsvOptions): void {
  const { delimiter, header, skipRows, headerRows, columns, quoting, escape } = options;
  validate.options(
    "openCsv",
    { delimiter, header, skipRows, headerRows, columns, quoting, escape },
    CSV_OPTION_RULES,
  );
  if (delimiter !== undefined) checkDelimiter(delimiter);
  if (columns && (columns.length === 0 || new Set(columns).size < columns.length)) {
    const message = `columns must be one or more distinct names, not ${JSON.stringify(columns)}`;
    throw new RecordsError("invalid-option", message);
  }
  if (headerRows !== undefined && header === false) {
    throw new RecordsError("invalid-option", "headerRows cannot be combined with header: false");
  }
}

/**
 * Determines the layout of a CSV file from its first bytes, which are UTF-8 without a byte-order
 * mark. Returns undefined if more bytes are needed.
 *
 * @throws {RecordsError} `invalid-input` if the layout is ambiguous or the header is invalid.
 */
export function readCsvHead(
  head: Buffer,
  extent: Extent,
  options: CsvHeadOptions,
): CsvHead | undefined {
  try {
    return parseHead(head, extent, options);
  } catch (error) {
    if (error instanceof NeedMoreBytes) return undefined;
    if (!(error instanceof AmbiguousCsv && options.isLenient)) throw error;
    return readCsvHead(head, extent, { ...options, skipRows: 0, isLenient: false });
  }
}

const SEPARATOR_LINE = /^"?sep=([^"\r\n])"?(?=[\r\n])/u;

function parseHead(head: Buffer, extent: Extent, options: CsvHeadOptions): CsvHead {
  const { skipRows, headerRows = 1, columns, quoting = true, escape } = options;
  const header = options.header ?? (!columns || options.headerRows !== undefined);
  const lineEnd = detectLineEnd(head, extent, quoting);
  const excel = SEPARATOR_LINE.exec(head.toString("utf8", 0, 16));
  const from = excel ? Buffer.byteLength(excel[0]) : 0;
  const layout = { head, extent, lineEnd, from, skipRows: skipRows ?? 0, quoting, escape };
  const parsed = new Map<string, HeadRows>();
  const rowsBy = (delimiter: string): HeadRows =>
    parsed.getOrInsertComputed(delimiter, () => new HeadRows(layout, delimiter));
  // Cutting the rows for each delimiter is much of the cost of a small file.
  const maySplit = (delimiter: string): boolean => extent !== "whole" || head.includes(delimiter);
  const known = options.delimiter ?? excel?.[1];
  const hints: Hints = {
    hasNoTitles: !header || skipRows !== undefined,
    hasHeader: header && (options.header === true || skipRows !== undefined),
    headerRows,
    isDelimiterKnown: known !== undefined,
    hasDecimalComma: options.decimal === ",",
    isLenient: options.isLenient ?? false,
    width: columns?.length,
    names: columns ? [] : (options.expectedNames ?? []),
  };
  const separator = known ?? detectDelimiter(rowsBy, maySplit, hints);
  const isEmpty = !rowsBy(separator).at(0);
  const first = header && !isEmpty ? detectHeader(rowsBy(separator), separator, hints) : 0;
  const sample = rowsBy(separator).at(first);
  const isSpaced =
    known === undefined && separator !== "\t" && sample?.isSpaced && sample.cells.length > 1;
  const delimiter = isSpaced ? `${separator} ` : separator;

  const rows = rowsBy(delimiter);
  if (!rows.at(0) && header && extent === "final") {
    const message = `no complete header found in the first ${head.length} bytes`;
    throw new RecordsError("invalid-input", message, { place: { offset: 0, line: 1 } });
  }
  const skipped = [
    ...rows.skipped,
    ...Array.from({ length: first }, (_, at) => rowsBy(separator).at(at)!),
  ];
  if (quoting) for (const row of skipped) checkSkippedRow(row, delimiter, escape);
  const names = header && !isEmpty ? takeHeader(rows, first, headerRows, lineEnd, head) : [];
  const offset = names.at(-1)?.end ?? rows.skippedEnd;
  return {
    delimiter,
    isDelimiterGuessed: known === undefined,
    lineEnd,
    columns: columns ?? (header ? csvColumnNames(joinHeaderRows(names)) : undefined),
    offset,
    line: countLines(head, offset, lineEnd),
    skippedRows: skipped.length,
  };
}

const QUOTE = 0x22;
const LINE_FEED = 0x0a;
const RETURN = 0x0d;

/** Returns the kind of the first line end outside quotes. Any CRs before an LF belong to it. */
function detectLineEnd(head: Buffer, extent: Extent, quoting: boolean): "\n" | "\r" {
  let isQuoted = false;
  let isAfterReturn = false;
  for (let at = 0; at < head.length; at++) {
    const byte = head[at];
    if (!isQuoted && byte === LINE_FEED) return "\n";
    if (isAfterReturn && byte !== RETURN) return "\r";
    isAfterReturn = !isQuoted && byte === RETURN;
    if (byte !== QUOTE || !quoting) continue;
    // The delimiter is not known yet. After any other character, a quote is an inch mark.
    isQuoted = !isQuoted && (at === 0 || ',;\t| "'.includes(String.fromCharCode(head[at - 1]!)));
  }
  if (extent === "partial") throw new NeedMoreBytes();
  return isAfterReturn ? "\r" : "\n";
}

function countLines(head: Buffer, end: number, lineEnd: string): number {
  return head.toString("latin1", 0, end).split(lineEnd).length - 1;
}

/** Returns the rows of the header, after checking that they exist and can be read. */
function takeHeader(
  rows: HeadRows,
  first: number,
  count: number,
  lineEnd: string,
  head: Buffer,
): HeadRow[] {
  const header: HeadRow[] = [];
  while (header.length < count) {
    const row = rows.at(first + header.length);
    if (!row) {
      const message = `headerRows is ${count}, but the input ends after ${header.length}`;
      throw new RecordsError("invalid-input", message);
    }
    const problem = isUtf8(row.bytes)
      ? row.error && `is not valid CSV: ${row.error.message}`
      : INVALID_TEXT;
    if (problem) {
      const offset = row.end - row.bytes.length;
      const place = { offset, line: countLines(head, offset, lineEnd) + 1 };
      throw new RecordsError("invalid-input", `the header ${problem}`, { place });
    }
    header.push(row);
  }
  return header;
}

/** A spreadsheet saves a merged cell as its text followed by empty cells. */
function joinHeaderRows(rows: readonly HeadRow[]): string[] {
  const width = Math.max(0, ...rows.map(({ cells }) => cells.length));
  const names: string[] = [];
  let previous: string[] = [];
  for (let column = 0; column < width; column++) {
    const cells = rows.map((row) => row.cells[column] ?? "");
    const top = cells.findIndex((cell) => cell !== "");
    // A cell with nothing below it spans rows, not columns.
    const isSpanned = top > 0 && previous[top] !== "";
    previous = isSpanned ? [...previous.slice(0, top), ...cells.slice(top)] : cells;
    names.push(previous.filter((cell) => cell !== "").join(" "));
  }
  return names;
}
