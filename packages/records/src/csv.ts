import { RecordsError } from "./records-error.ts";

/**
 * The fields of a record as RFC 4180 has them: a field that begins with a quote ends with one, and may
 * have delimiters, ends of lines and doubled quotes in it. Elsewhere a quote is a character like others.
 *
 * @param delimiter One character; with a space behind it (`", "`), spaces before a field are none of it.
 * @throws {RecordsError} `invalid-record` when a field's quote is not closed, or text follows it.
 */
export function csvFields(record: string, delimiter: string): string[] {
  const [separator, isSpaced] = separatorOf(delimiter);
  if (!record.includes('"')) {
    const fields = record.split(separator);
    return isSpaced ? fields.map((field) => field.replace(/^ +/, "")) : fields;
  }
  const fields: string[] = [];
  for (let at = 0; ;) {
    if (isSpaced) while (record[at] === " ") at++;
    const end = record[at] === '"' ? closingQuote(record, at) + 1 : at;
    const next = record.indexOf(separator, end);
    const until = next < 0 ? record.length : next;
    if (end > at) {
      if (until > end) throw misquoted(record, at, "there is text behind its closing quote");
      fields.push(record.slice(at + 1, end - 1).replaceAll('""', '"'));
    } else {
      fields.push(record.slice(at, until));
    }
    if (next < 0) return fields;
    at = next + separator.length;
  }
}

/** The character itself, and whether spaces behind it count for nothing. */
export function separatorOf(delimiter: string): readonly [separator: string, isSpaced: boolean] {
  const isSpaced = delimiter.length > 1 && delimiter.endsWith(" ");
  return [isSpaced ? delimiter.slice(0, -1) : delimiter, isSpaced];
}

function closingQuote(record: string, start: number): number {
  for (let at = start + 1; ; at += 2) {
    at = record.indexOf('"', at);
    if (at < 0) throw misquoted(record, start, "its quote is not closed");
    if (record[at + 1] !== '"') return at;
  }
}

function misquoted(record: string, at: number, what: string): RecordsError {
  const field = record.slice(at, at + SHOWN_CHARACTERS);
  return new RecordsError("invalid-record", `the field ${JSON.stringify(field)}: ${what}`);
}

const SHOWN_CHARACTERS = 40;

/** What a field may be: `null` and `undefined` are empty. */
export type CsvValue = string | number | bigint | boolean | null | undefined;

export interface CsvRecordOptions {
  /**
   * For files that are opened as spreadsheets: a cell that such a program would take for a formula gets
   * an apostrophe before it, which makes it text. Those begin with `=`, `+`, `-`, `@`, a tab or a line
   * end. Negative numbers stay numbers; `+39 06 1234` is text. Other programs read the apostrophe as a
   * part of the cell.
   *
   * @default false
   */
  readonly escapeFormulas?: boolean;
}

/** Values as a record of CSV, without an end of line; reading it gives the same fields. */
export function csvRecord(
  values: readonly CsvValue[],
  delimiter: string,
  { escapeFormulas = false }: CsvRecordOptions = {},
): string {
  // Else it would be an empty line, which readers leave out.
  if (values.length === 1 && (values[0] ?? "") === "") return '""';
  const cell = escapeFormulas ? spreadsheetCell : csvCell;
  const [separator] = separatorOf(delimiter);
  return values.map((value) => cell(value, separator)).join(delimiter);
}

function csvCell(value: CsvValue, separator: string): string {
  if (value === null || value === undefined) return "";
  const text = String(value);
  return /["\r\n]|^ /.test(text) || text.includes(separator) ? quoted(text) : text;
}

/** As OWASP lists them ("CSV Injection"), with their full-width forms, which some locales take, too. */
const FORMULA = /^[=+\-@\t\r\n\0＝＋－＠]/;
const NEGATIVE = /^-\d+([.,]\d+)*(e[+-]?\d+)?$/i;
/** A spreadsheet may split cells at these, whatever the delimiter is, and find a formula behind one. */
const DELIMITERS = /[,;\t|]/;

function spreadsheetCell(value: CsvValue, separator: string): string {
  const text = String(value ?? "");
  if (FORMULA.test(text) && !NEGATIVE.test(text)) return quoted(`'${text}`);
  return DELIMITERS.test(text) ? quoted(text) : csvCell(text, separator);
}

function quoted(text: string): string {
  return `"${text.replaceAll('"', '""')}"`;
}

/**
 * One character that separates fields, and maybe a space. @throws {RecordsError} `invalid-option`.
 *
 * @internal
 */
export function checkDelimiter(delimiter: string): void {
  if (/^[^"\r\n] ?$/u.test(delimiter)) return;
  const message = `delimiter must be one character, not a quote or an end of line, and is ${JSON.stringify(delimiter)}`;
  throw new RecordsError("invalid-option", message);
}
