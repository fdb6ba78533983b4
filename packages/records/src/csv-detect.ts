/**
 * Detects the delimiter and the header of a CSV file, and rejects a file that has two plausible
 * readings. The rules request rows one at a time and stop as soon as they can decide, so a live
 * input gives the same result as a file and is not held up longer than necessary.
 *
 * A title is a row above the header with only one filled cell, such as the name of a report.
 */
import { isUtf8 } from "node:buffer";
import { looseName } from "./column-names.ts";
import { csvSplitter } from "./csv.ts";
import type { HeadRow, HeadRows, SkippedRow } from "./csv-head-rows.ts";
import { INVALID_TEXT } from "./invalid-text.ts";
import { RecordsError } from "./records-error.ts";

const DELIMITERS = [",", ";", "\t", "|"];
/** The delimiters that a single column can have in its values without quotes. */
const IN_VALUES = [";", "|"];
/** The most rows that detection inspects, not counting blank and skipped ones. */
const MAX_ROWS = 20;
const SHOWN_CHARACTERS = 40;

/** Facts that the caller knows about the file. */
export interface Hints {
  /** Whether the first row is known to be the header, or the file to have none. */
  readonly hasNoTitles: boolean;
  /** Whether the file is known to have a header. */
  readonly hasHeader: boolean;
  readonly headerRows: number;
  readonly isDelimiterKnown: boolean;
  readonly hasDecimalComma: boolean;
  /** Whether the format has no option with which to correct a wrong guess. */
  readonly isLenient: boolean;
  /** The number of columns, if known. */
  readonly width: number | undefined;
  /** Names that the header must contain. May be empty. */
  readonly names: readonly string[];
}

/** An error for a file with two plausible readings. */
export class AmbiguousCsv extends RecordsError {
  constructor(row: HeadRow, question: string, advice: string) {
    // In the wrong encoding, part of a character can look like a delimiter.
    const reason = isUtf8(row.bytes)
      ? `cannot determine ${question}; ${advice}`
      : `row ${row.rowsAbove + 1} ${INVALID_TEXT}`;
    super("invalid-input", reason);
  }
}

/**
 * @param maySplit False for a delimiter that the file is known not to contain.
 * @throws {AmbiguousCsv}
 */
export function detectDelimiter(
  rowsBy: (delimiter: string) => HeadRows,
  maySplit: (delimiter: string) => boolean,
  hints: Hints,
): string {
  const candidates = DELIMITERS.filter(maySplit);
  const splitting = (index: number): string[] =>
    candidates.filter((delimiter) => rowsBy(delimiter).width(index) > 1);
  const byComma = rowsBy(",");
  // A single column gets the delimiter that a spreadsheet would have quoted in its values.
  const ofOneColumn = hints.hasDecimalComma ? ";" : ",";
  if (hints.width === 1) return ofOneColumn;
  const fitting = splitting(0).filter((one) => rowsBy(one).width(0) === hints.width);
  if (fitting.length === 1) return fitting[0]!;
  if (hints.hasNoTitles && splitting(0).length === 1) return splitting(0)[0]!;

  const isDecimal = (index: number): boolean =>
    index > 0 && DECIMAL_COMMA.test(byComma.at(index)?.bytes.toString() ?? "");
  // Find the first row with a delimiter. Rows above it are titles or values of a single column.
  let first = 0;
  while (splitting(first).length === 0 || (hints.hasDecimalComma && isDecimal(first))) {
    if (hints.hasNoTitles && hints.hasHeader && hints.headerRows === 1) return ofOneColumn;
    if (first === 1 && hasNames(byComma.at(0), hints)) return ofOneColumn;
    if (!byComma.at(first) || ++first === MAX_ROWS) return ofOneColumn;
  }
  if (isDecimal(first)) {
    throw new AmbiguousCsv(
      byComma.at(first)!,
      `whether ${describeRow(byComma.at(first)!)} is one number or two fields`,
      'set delimiter: ";" for a single column, or delimiter: "," for two',
    );
  }
  const delimiter = chooseDelimiter(rowsBy, splitting, first);
  if (first > 0 && hints.hasNoTitles && !hints.hasHeader && delimiter !== ",") {
    throw singleColumnOr(byComma.at(0)!, delimiter);
  }
  return delimiter;
}

/** Chooses among the delimiters from row `first` on, which is the first row that has any. */
function chooseDelimiter(
  rowsBy: (delimiter: string) => HeadRows,
  splitting: (index: number) => string[],
  first: number,
): string {
  const consistent = splitting(first).filter((delimiter) => {
    const rows = rowsBy(delimiter);
    return !rows.at(first + 1) || rows.width(first + 1) === rows.width(first);
  });
  if (consistent.length === 1) return consistent[0]!;
  const present = new Set([...splitting(first), ...splitting(first + 1)]);
  if (present.size === 1 && splitting(first + 1).length === 1) return splitting(first)[0]!;

  const scored = (consistent.length > 0 ? consistent : DELIMITERS).map((delimiter) => ({
    delimiter,
    score: longestEvenRun(rowsBy(delimiter)),
  }));
  const best = Math.max(...scored.map(({ score }) => score));
  const tied = scored.filter(({ score }) => score === best).map(({ delimiter }) => delimiter);
  if (tied.length === 1) return tied[0]!;
  const choices = tied.map((delimiter) => JSON.stringify(delimiter)).join(" or ");
  throw new AmbiguousCsv(
    rowsBy(",").at(0)!,
    "the delimiter, because several fit the first rows equally well",
    `set delimiter to ${choices}`,
  );
}

/** Returns the length of the longest run of rows with the same number of fields, two or more. */
function longestEvenRun(rows: HeadRows): number {
  let longest = 0;
  for (let index = 0, run = 0; index < MAX_ROWS && rows.at(index); index++) {
    const width = rows.width(index);
    if (width < 2) run = 0;
    else run = index > 0 && width === rows.width(index - 1) ? run + 1 : 1;
    longest = Math.max(longest, run);
  }
  return longest;
}

/**
 * Returns the index of the first header row in `rows`, which must not be empty.
 *
 * @throws {AmbiguousCsv}
 */
export function detectHeader(rows: HeadRows, delimiter: string, hints: Hints): number {
  if (hints.hasNoTitles) return 0;
  const first = rows.at(0)!;
  if (hints.headerRows > 1) {
    if (filledCount(first) > 1 || first.cells[0] === "") return 0;
    throw titleOrHeader(first, rows.at(1));
  }
  const index = isTitleLike(first) ? countTitles(rows, delimiter, hints) : 0;
  const header = rows.at(index)!;
  if (hasNames(header, hints)) return index;
  rejectLaterHeader(rows, index);
  if (!hints.hasHeader) rejectDataAsHeader(rows, index);
  return index;
}

/**
 * Rejects a row above the header whose stray quote has swallowed the following lines. The row may
 * have another delimiter than the table.
 */
export function checkSkippedRow(
  row: SkippedRow,
  delimiter: string,
  escape: string | undefined,
): void {
  const text = row.bytes.toString().trimEnd();
  if (!/[\r\n]/.test(text) || !text.includes('"')) return;
  const split = csvSplitter(delimiter, true, escape);
  const isValid = (record: string): boolean => {
    try {
      return split(record).length > 0;
    } catch {
      return false;
    }
  };
  if (isValid(text) || isValid(text.replaceAll(/[,;\t|]/g, () => delimiter))) return;
  const message =
    `cannot skip ${describeRow(row)}, because its quote is not closed and would take later rows ` +
    "with it; correct the row, or set quoting: false";
  throw new RecordsError("invalid-input", message);
}

/** Counts the title rows of a file whose first row has only one cell with content. */
function countTitles(rows: HeadRows, delimiter: string, hints: Hints): number {
  const first = rows.at(0)!;
  let index = 1;
  for (; ; index++) {
    const row = rows.at(index);
    if (!row || index === MAX_ROWS) return 0;
    if (filledCount(row) > 1) break;
    if (hasNames(first, hints)) return 0;
  }
  const header = rows.at(index)!;
  if (hasNames(header, hints) && !hasNames(first, hints)) return index;

  const width = first.cells.length;
  const names = header.cells.filter((cell) => cell !== "");
  const mayBeOneColumn = width === 1 && IN_VALUES.includes(delimiter) && !hints.isDelimiterKnown;
  const areNames = !names.some(isData) && new Set(names).size === names.length;
  // In a single column, the rows above the first delimiter are ordinary values.
  if (first.cells[0] !== "" && areNames && (index === 1 || !mayBeOneColumn)) {
    const next = rows.at(index + 1);
    const isEven = !next || next.cells.length === header.cells.length;
    // In these cases, the number of cells alone does not show that the first row is a title.
    const needsEvidence = width <= 2 || !next || hints.isLenient;
    const isTable = mayBeOneColumn
      ? followsBlankRow(rows, index) && isAboveData(rows, index)
      : !needsEvidence || startsTable(rows, index, hints);
    if (isEven && isTable) return index;
  }
  if (mayBeOneColumn) throw singleColumnOr(first, delimiter, header);
  // Directly above a record, the first row is a header that lacks names.
  if (width <= 2 && names.some(isDataButNoYear)) return 0;
  throw titleOrHeader(first, header);
}

/** Whether a blank row above or data below marks a row as the header. */
function startsTable(rows: HeadRows, index: number, hints: Hints): boolean {
  if (followsBlankRow(rows, index)) return true;
  return isAboveData(rows, index) && (!hints.isLenient || PHRASE.test(rows.at(0)!.cells[0]!));
}

function isAboveData(rows: HeadRows, index: number): boolean {
  const header = rows.at(index)!;
  const next = rows.at(index + 1);
  return hasDataBelow(header, next, isValue) && !hasFloatColumn(header, next);
}

/** Rejects a first row that could be a comment, a preamble or the top of a taller header. */
function rejectLaterHeader(rows: HeadRows, index: number): void {
  const header = rows.at(index)!;
  const inGaps = findRowInGaps(rows, index);
  const later = inGaps ?? index + 1;
  const row = rows.at(later);
  if (!row) return;
  // The unnamed index column of a data frame may hold years.
  const isRecord =
    row.cells.some((cell) => isValue(cell) && !YEAR.test(cell)) ||
    (header.cells[0] === "" && isData(row.cells[0]!));
  const isSetApart = followsBlankRow(rows, later);
  const suppliesNames = inGaps !== undefined;
  const isComment = header.cells[0]!.startsWith("# ");
  // A row that supplies missing names after a blank row is always ambiguous. Any other row is
  // ambiguous only if it is no record, and either data follows it or `header` is a comment.
  let end = later + 1;
  if (!(suppliesNames && isSetApart)) {
    if (isRecord || !(suppliesNames || isSetApart || isComment)) return;
    if (suppliesNames) while (end < MAX_ROWS && continuesHeader(rows.at(end))) end++;
    if (!isComment && !hasDataBelow(row, rows.at(end), isDataButNoYear)) return;
  }
  throw new AmbiguousCsv(
    header,
    `whether the header is ${describeRow(header)}, ${describeRow(row)} or several rows`,
    `set skipRows: ${header.rowsAbove} for the former, skipRows: ${row.rowsAbove} for the ` +
      `latter, or skipRows: ${header.rowsAbove} and headerRows: ${end - index} for several`,
  );
}

/** Returns the index of the first row with content in a column that lacks a name of its own. */
function findRowInGaps(rows: HeadRows, index: number): number | undefined {
  const { cells } = rows.at(index)!;
  const names = new Set<string>();
  const isNamed = cells.map((cell) => cell !== "" && !names.has(cell) && !!names.add(cell));
  // A data frame leaves the index column empty in every level of its header.
  if (cells[0] === "" && rows.at(index + 1)?.cells[0] === "") return index + 1;
  const last = isNamed.includes(false) ? MAX_ROWS - 1 : index + 1;
  for (let later = index + 1; later <= last && rows.at(later); later++) {
    if (rows.at(later)!.cells.some((cell, at) => cell !== "" && !isNamed[at])) return later;
  }
  return undefined;
}

/** Whether a row looks like a further level of a data frame's header, or the name of its index. */
function continuesHeader(row: HeadRow | undefined): boolean {
  if (!row || row.cells.some(isDataButNoYear)) return false;
  return row.cells[0] === "" || filledCount(row) === 1;
}

/** Rejects a header that contains data, except for the years, dates and counts of a pivot table. */
function rejectDataAsHeader(rows: HeadRows, index: number): void {
  const header = rows.at(index)!;
  const { cells } = header;
  const below = rows.at(index + 1)?.cells ?? [];
  const valuesBelow = (kind: RegExp): string[] =>
    cells.flatMap((cell, at) => (isData(cell) && kind.test(cell) ? [below[at] ?? ""] : []));
  const belowYears = valuesBelow(YEAR);
  const belowDates = valuesBelow(DATE);
  const hasYear = belowYears.length === 1 && YEAR.test(belowYears[0]!);
  const hasDate =
    belowDates.length > 0 &&
    (belowDates.some((cell) => DATE.test(cell)) || belowDates.every((cell) => cell === ""));
  const numbers = cells.filter((cell) => isDataButNoYear(cell) && !DATE.test(cell));
  const hasNumber = numbers.length > 0 && !countsColumns(numbers, cells);
  if (!hasYear && !hasDate && !hasNumber && !hasFloatColumn(header, rows.at(index + 1))) return;
  throw new AmbiguousCsv(
    header,
    `whether ${describeRow(header)} is a header or a record, because it contains numbers or dates`,
    'set header: true if it is the header, or name the columns with columns: ["first", ...]',
  );
}

/** Whether the numbers are adjacent and consecutive: three or more, or a data frame's `0,1`. */
function countsColumns(numbers: readonly string[], cells: readonly string[]): boolean {
  const start = cells.indexOf(numbers[0]!);
  const first = Number(numbers[0]);
  const isLongEnough = numbers.length >= (first === 0 ? 2 : 3);
  return isLongEnough && numbers.every((_, at) => cells[start + at] === String(first + at));
}

function followsBlankRow(rows: HeadRows, index: number): boolean {
  return rows.at(index)!.rowsAbove > rows.at(index - 1)!.rowsAbove + 1;
}

function titleOrHeader(first: HeadRow, header: HeadRow | undefined): AmbiguousCsv {
  const other = header
    ? `, or skipRows: ${header.rowsAbove} to start at ${describeRow(header)}`
    : "";
  return new AmbiguousCsv(
    first,
    `whether ${describeRow(first)} is a title or the header`,
    `set skipRows: ${first.rowsAbove} if it is the header${other}; if the file has no header, ` +
      "set columns",
  );
}

function singleColumnOr(first: HeadRow, delimiter: string, header?: HeadRow): AmbiguousCsv {
  const shown = JSON.stringify(delimiter);
  const other = header
    ? `skipRows: ${header.rowsAbove} if the header is ${describeRow(header)}`
    : `delimiter: ${shown}`;
  return new AmbiguousCsv(
    first,
    `whether ${shown} is the delimiter or part of the values in a single column`,
    `set delimiter: "," for a single column, or ${other}`,
  );
}

function describeRow({ rowsAbove, bytes }: SkippedRow): string {
  return `row ${rowsAbove + 1} (${JSON.stringify(bytes.toString().slice(0, SHOWN_CHARACTERS))})`;
}

const DECIMAL_COMMA = /^\s*[\p{Sc}+\u2212-]*\d[\d.' ]*,\d+\s*[%\p{Sc}]?\s*$/u;
/** Several words. Chinese and Japanese have no spaces between them. */
const PHRASE = /\s|[\p{sc=Han}\p{sc=Hiragana}\p{sc=Katakana}]{4}/u;
/** Distinguishes a date, time or range from other matches of `DATA`. */
const DATE = /\d[-/:]\d|^\d\d?\.\d\d?\.(\d\d|\d{4})(\s|$)/;
const YEAR = /^(19|20)\d\d$/;
/** A number, amount, percentage, date or time. */
const DATA = /^[\p{Sc}+\u2212(-]*\s?\p{Nd}[\p{Nd}\s.,:/'TZ+-]*[%\p{Sc})]?$/u;
/** Programs write the exponent's sign, which codes such as `1E5` do not have. */
const SCIENTIFIC = /^[+-]?\d+([.,]\d+)?e[+-]\d+$/i;

function isData(cell: string): boolean {
  return DATA.test(cell);
}

/** Numbers such as `1e-06` indicate a record, but are also column names, for example of doses. */
function isValue(cell: string): boolean {
  return isData(cell) || SCIENTIFIC.test(cell);
}

/** Whether a number such as `1.5e-06` has another below it, and so is no column name. */
function hasFloatColumn({ cells }: HeadRow, below: HeadRow | undefined): boolean {
  return cells.some(
    (cell, at) => SCIENTIFIC.exec(cell)?.[1] && SCIENTIFIC.test(below?.cells[at] ?? ""),
  );
}

/** Years are common both as values and as column names. */
function isDataButNoYear(cell: string): boolean {
  return isData(cell) && !YEAR.test(cell);
}

/** Whether `below` has data in a column in which `row` has a name. */
function hasDataBelow(
  row: HeadRow,
  below: HeadRow | undefined,
  matches: (cell: string) => boolean,
): boolean {
  return row.cells.some((cell, at) => cell !== "" && matches(below?.cells[at] ?? ""));
}

function filledCount({ cells }: HeadRow): number {
  return cells.filter((cell) => cell !== "").length;
}

/** `,name` is not a title, but the header of a data frame with an index and one column. */
function isTitleLike(row: HeadRow): boolean {
  return filledCount(row) === 1 && !(row.cells.length === 2 && row.cells[0] === "");
}

/** Whether a row has all the columns that the caller expects. False if it expects none. */
function hasNames(row: HeadRow | undefined, { names }: Hints): boolean {
  if (!row || names.length === 0) return false;
  const cells = new Set(row.cells.map(looseName));
  return names.every((name) => cells.has(looseName(name)));
}
