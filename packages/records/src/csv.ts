import {
  describeValue,
  is,
  messageOf,
  type OptionRules,
  type Rule,
} from "@quorate/runtime/options/internal";
import { RecordsError, validate } from "./records-error.ts";

/**
 * Splits a CSV record into fields, following RFC 4180. A field that starts with a quote must end
 * with one, and may contain delimiters, line ends and doubled quotes. Anywhere else, a quote is an
 * ordinary character.
 *
 * @param delimiter One character. With a space after it (`", "`), leading spaces are ignored.
 * @throws {RecordsError} `invalid-record` if a quote is not closed or text follows a closing quote.
 */
export function csvFields(record: string, delimiter: string): string[] {
  if (typeof record !== "string") validate.argument("record", record, is.string);
  if (delimiter !== lastValidDelimiter) checkDelimiter(delimiter);
  return splitFields(record, delimiter, false);
}

function splitFields(record: string, delimiter: string, hasEscapes: boolean): string[] {
  const [separator, isSpaced] = separatorOf(delimiter);
  if (!record.includes('"')) return splitAt(record, separator, isSpaced);
  const fields: string[] = [];
  for (let at = 0; ;) {
    if (isSpaced) while (record[at] === " ") at++;
    const end = record[at] === '"' ? closingQuote(record, at, hasEscapes) + 1 : at;
    const next = record.indexOf(separator, end);
    const until = next < 0 ? record.length : next;
    if (end > at) {
      if (until > end) throw misquoted(record, at, "has text after its closing quote");
      const text = record.slice(at + 1, end - 1);
      fields.push(hasEscapes ? text.replaceAll(ESCAPED, "$1$2") : text.replaceAll('""', '"'));
    } else {
      fields.push(record.slice(at, until));
    }
    if (next < 0) return fields;
    at = next + separator.length;
  }
}

/** A backslash before any other character is an ordinary character, as in Spark. */
const ESCAPED = /\\(["\\])|"(")/g;

function splitAt(record: string, separator: string, isSpaced: boolean): string[] {
  const fields = record.split(separator);
  return isSpaced ? fields.map((field) => field.replace(/^ +/, "")) : fields;
}

/** Returns the function that splits the records of a file, according to its options. */
export function csvSplitter(
  delimiter: string,
  quoting: boolean | undefined,
  escape?: string,
): (record: string) => string[] {
  if (quoting === false) {
    const [separator, isSpaced] = separatorOf(delimiter);
    return (record) => splitAt(record, separator, isSpaced);
  }
  if (escape === "\\") return (record) => splitFields(record, delimiter, true);
  if (quoting || delimiter !== "\t") return (record) => csvFields(record, delimiter);
  return (record) => {
    const fields = csvFields(record, delimiter);
    if (record.includes('"')) rejectMergedRows(record, fields.length);
    return fields;
  };
}

/** Many programs write TSV without quoting, so two stray quotes can enclose entire rows. */
function rejectMergedRows(record: string, width: number): void {
  if (width === 1 || !(record.includes("\n") || record.includes("\r"))) return;
  const lines = record.split(/[\r\n]+/);
  if (lines.some((line) => line.split("\t").length !== width)) return;
  const message =
    `cannot determine whether ${lines.length} lines are separate rows or one row with a quoted ` +
    "field; set quoting: false for separate rows, or quoting: true for one";
  throw new RecordsError("invalid-record", message);
}

/** Appended to each error message about quotes. */
export const QUOTING_ADVICE =
  'if quotes are escaped as \\", set escape: "\\\\"; if quotes are ordinary characters in this file, set quoting: false';

/** Splits a delimiter into its character and whether spaces after it are ignored. */
export function separatorOf(delimiter: string): readonly [separator: string, isSpaced: boolean] {
  const isSpaced = delimiter.length > 1 && delimiter.endsWith(" ");
  return [isSpaced ? delimiter.slice(0, -1) : delimiter, isSpaced];
}

function closingQuote(record: string, start: number, hasEscapes: boolean): number {
  for (let at = start + 1; ; at++) {
    at = record.indexOf('"', at);
    if (at < 0) throw misquoted(record, start, "has no closing quote");
    if (hasEscapes && isEscaped((index) => record.charCodeAt(index), at)) continue;
    if (record[at + 1] !== '"') return at;
    at++;
  }
}

/** Whether an odd number of backslashes precedes a position. */
export function isEscaped(codeAt: (index: number) => number | undefined, at: number): boolean {
  let start = at;
  while (codeAt(start - 1) === BACKSLASH) start--;
  return (at - start) % 2 === 1;
}

const BACKSLASH = 0x5c;

function misquoted(record: string, at: number, problem: string): RecordsError {
  const field = record.slice(at, at + SHOWN_CHARACTERS);
  const message = `the field ${JSON.stringify(field)} ${problem}; ${QUOTING_ADVICE}`;
  return new RecordsError("invalid-record", message);
}

const SHOWN_CHARACTERS = 40;

/** Write this at the start of a UTF-8 file, so that Excel recognizes the encoding. */
export const BYTE_ORDER_MARK = "\ufeff";

/**
 * A value that `csvRecord` can write. `null` and `undefined` become empty fields, a `Date` becomes
 * ISO 8601 text, and arrays and plain objects become JSON.
 */
export type CsvValue = string | number | bigint | boolean | null | undefined | object;

export interface CsvRecordOptions {
  /**
   * Prefixes an apostrophe to each cell that a spreadsheet would evaluate as a formula, which makes
   * it text. Such cells start with `=`, `+`, `-`, `@`, a tab or a line end. Negative numbers stay
   * numbers, but `+39 06 1234` is escaped. Other programs read the apostrophe as part of the cell.
   *
   * @default false
   */
  readonly escapeFormulas?: boolean;
}

/**
 * Formats values as one CSV record, without a line end. `csvFields` reads it back unchanged.
 *
 * `null` and `undefined` become empty fields, a `Date` becomes ISO 8601, an object with its own
 * `toString` becomes that string, and other objects and arrays become JSON.
 *
 * @throws {RecordsError} `invalid-record` for a value that has no text form, such as a `Map`.
 */
export function csvRecord(
  values: readonly CsvValue[],
  delimiter: string,
  options?: CsvRecordOptions,
): string {
  if (!Array.isArray(values)) validate.argument("values", values, is.arrayOf(is.anything));
  if (delimiter !== lastValidDelimiter) checkDelimiter(delimiter);
  if (options !== undefined && !isPlainlyValid(options))
    validate.options("csvRecord", options, RECORD_RULES);
  // Without quotes, this record would be an empty line, which readers skip.
  if (values.length === 1 && (values[0] ?? "") === "") return '""';
  const cell = options?.escapeFormulas ? spreadsheetCell : csvCell;
  const [separator] = separatorOf(delimiter);
  return values.map((value) => cell(cellText(value), separator)).join(delimiter);
}

const RECORD_RULES: OptionRules<CsvRecordOptions> = { escapeFormulas: is.boolean };

/** Accepts the usual options without the copy that `validate` would make for each record. */
function isPlainlyValid(options: CsvRecordOptions): boolean {
  for (const key in options) if (key !== "escapeFormulas") return false;
  return typeof options?.escapeFormulas === "boolean";
}

function cellText(value: unknown): string {
  if (typeof value === "string") return value;
  if (value === null || value === undefined) return "";
  if (typeof value === "number" || typeof value === "boolean" || typeof value === "bigint") {
    return String(value);
  }
  try {
    if (value instanceof Date) return value.toISOString();
    if (hasTextForm(value)) return (value as { toString(): string }).toString();
    return JSON.stringify(value, rejectLossyJson);
  } catch (cause) {
    const message = `cannot write ${describeValue(value)} as a CSV field: ${messageOf(cause)}`;
    throw new RecordsError("invalid-record", message, { cause });
  }
}

/** Whether an object defines its own `toString`, as URLs and decimal types do. */
function hasTextForm(value: unknown): boolean {
  if (typeof value !== "object" || Array.isArray(value)) return false;
  const { toString } = value as { readonly toString?: () => unknown };
  return typeof toString === "function" && !String(toString.call(value)).startsWith("[object ");
}

/** A replacer for `JSON.stringify`, which would write a `Map` as `{}` and omit a function. */
function rejectLossyJson(_key: string, value: unknown): unknown {
  if (typeof value === "bigint") return String(value);
  const tag = Object.prototype.toString.call(value).slice("[object ".length, -1);
  if (/^(Object|Array|String|Number|Boolean|Null|Undefined)$/.test(tag)) return value;
  throw new TypeError(`JSON cannot represent ${describeValue(value)}; convert it first`);
}

function csvCell(text: string, separator: string): string {
  return /["\r\n]|^ /.test(text) || text.includes(separator) ? quoted(text) : text;
}

/** The prefixes that OWASP lists under "CSV Injection", and their full-width forms. */
const FORMULA = /^[=+\-@\t\r\n\0＝＋－＠]/;
const NEGATIVE = /^-\d+([.,]\d+)*(e[+-]?\d+)?$/i;
/** A spreadsheet may split a cell at any of these characters, and find a formula after it. */
const DELIMITERS = /[,;\t|]/;

function spreadsheetCell(text: string, separator: string): string {
  if (FORMULA.test(text) && !NEGATIVE.test(text)) return quoted(`'${text}`);
  return DELIMITERS.test(text) ? quoted(text) : csvCell(text, separator);
}

function quoted(text: string): string {
  return `"${text.replaceAll('"', '""')}"`;
}

const DELIMITER: Rule = {
  expected: "one character other than a quote or a line end",
  accepts: (value) => typeof value === "string" && /^[^"\r\n] ?$/u.test(value),
};

/** Lets the per-record functions validate their delimiter with one comparison. */
let lastValidDelimiter = ",";

/**
 * Checks that a delimiter is one character, optionally followed by a space.
 *
 * @throws {RecordsError} `invalid-option`
 */
export function checkDelimiter(delimiter: string): void {
  validate.argument("delimiter", delimiter, DELIMITER);
  lastValidDelimiter = delimiter;
}
