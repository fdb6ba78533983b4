import { begun, type ByteSource } from "./byte-source.ts";
import { checkDelimiter, csvFields } from "./csv.ts";
import { HEAD_BYTES, type OpenedText } from "./open-text.ts";
import { type RecordBatch, RecordCutter } from "./record-cutter.ts";
import { RecordsError } from "./records-error.ts";

export interface CsvOptions {
  /**
   * One character; with a space behind it (`", "`), spaces before a field are none of it.
   *
   * @default what an Excel line `sep=;` says, or the first rows look like; else ","
   */
  readonly delimiter?: string | undefined;
  /** Whether a row above the records names the columns. @default true */
  readonly header?: boolean | undefined;
}

/** What the beginning of a CSV file tells of the rest. */
export interface CsvHead {
  readonly delimiter: string;
  /** Nobody said it: it is what the first rows look like. */
  readonly isDelimiterGuessed: boolean;
  /** Trimmed, each different from the others; undefined without a header. */
  readonly columns: readonly string[] | undefined;
  /** What begins before is no record: it is the header, or stands above it. */
  readonly offset: number;
  /** Ends of lines before that. */
  readonly line: number;
}

interface Row {
  readonly fields: readonly string[];
  readonly end: number;
}

const DELIMITERS = [",", ";", "\t", "|"];
const LOOKED_AT_ROWS = 20;

const LARGEST_HEAD_BYTES = 32 * 1_024 * 1_024;

/**
 * What `readCsvHead` says of a text, and the text behind that. A header is looked for in up to 32 MiB.
 *
 * @throws {RecordsError} the same; `source` is left open then.
 */
export async function openCsv(
  { source, head, isWhole, lineEnd }: OpenedText,
  options: CsvOptions = {},
): Promise<{ readonly csv: CsvHead; readonly source: ByteSource }> {
  let text = { source, head, isWhole };
  for (let bytes = 8 * HEAD_BYTES; ; bytes *= 8) {
    try {
      const csv = readCsvHead(text.head, text.isWhole, lineEnd, options);
      // What was looked at is there at once.
      if (csv.offset > 0) void text.source.read(new Uint8Array(csv.offset));
      return { csv, source: text.source };
    } catch (error) {
      if (text.isWhole || bytes > LARGEST_HEAD_BYTES) throw error;
    }
    text = await begun(text.source, bytes);
  }
}

/**
 * Finds the header and the delimiter in the first bytes of a file, which are UTF-8 without a byte-order
 * mark. Empty rows and titles are passed over: a title is a row with one cell above a row of names.
 *
 * @param isWhole Whether `head` is all of the file.
 * @throws {RecordsError} `invalid-input` when the header is longer than `head`, or broken.
 */
export function readCsvHead(
  head: Uint8Array,
  isWhole: boolean,
  lineEnd: "\n" | "\r",
  { delimiter: wanted, header = true }: CsvOptions,
): CsvHead {
  if (wanted !== undefined) checkDelimiter(wanted);
  const excel = /^"?sep=([^"\r\n])"?(?=[\r\n])/u.exec(Buffer.from(head.subarray(0, 16)).toString());
  const from = excel ? excel[0].length : 0;
  const rows = (delimiter: string): readonly Row[] =>
    rowsOf(head, from, isWhole, lineEnd, delimiter);
  const delimiter = wanted ?? excel?.[1] ?? guessDelimiter(rows);
  const told = { delimiter, isDelimiterGuessed: wanted === undefined && !excel };
  if (!header) return { ...told, columns: undefined, offset: from, line: 0 };
  const all = rows(delimiter);
  const row = all[titlesAbove(all)];
  if (row) {
    const line =
      Buffer.from(head.subarray(0, row.end)).toString("latin1").split(lineEnd).length - 1;
    return { ...told, columns: columnNames(row.fields), offset: row.end, line };
  }
  if (isWhole) return { ...told, columns: [], offset: from, line: 0 };
  const message = `there is no header in the first ${head.length} bytes`;
  throw new RecordsError("invalid-input", message, { place: { offset: 0, line: 1 } });
}

function rowsOf(
  head: Uint8Array,
  from: number,
  isWhole: boolean,
  lineEnd: "\n" | "\r",
  delimiter: string,
): readonly Row[] {
  const length = head.length - from;
  const cutter = new RecordCutter({
    ...{ maxRecordBytes: length, skipsBlank: true },
    ...{ lineEnd, delimiter, offset: from },
  });
  cutter.room(length).set(head.subarray(from));
  cutter.filled(length);
  const rows: Row[] = [];
  const take = ({ bytes, starts, ends, count, offset }: RecordBatch): void => {
    for (let at = 0; at < count && rows.length < LOOKED_AT_ROWS; at++) {
      const text = Buffer.from(bytes.subarray(starts[at], ends[at])).toString();
      rows.push({ fields: csvFields(text, delimiter), end: offset + (ends[at] as number) });
    }
  };
  try {
    take(cutter.cut());
    if (isWhole && rows.length < LOOKED_AT_ROWS) take(cutter.last());
  } catch (error) {
    // What is wrong with a later record is told when that is read.
    if (rows.length === 0) throw error;
  }
  return rows;
}

/**
 * The delimiter by which all rows have the same number of fields, with as few titles above as can be; else
 * a comma, if the first rows have one, or else what they have.
 */
function guessDelimiter(rowsBy: (delimiter: string) => readonly Row[]): string {
  const found = DELIMITERS.flatMap((delimiter) => {
    try {
      const rows = rowsBy(delimiter);
      const titles = titlesAbove(rows);
      const widths = new Set(rows.slice(titles).map(({ fields }) => fields.length));
      if (Math.max(0, ...widths) < 2) return [];
      const names = rows[titles]!.fields.slice(1);
      const isSpaced = delimiter !== "\t" && names.every((name) => name.startsWith(" "));
      const unlikely = titles + (widths.size === 1 ? 0 : LOOKED_AT_ROWS);
      return [{ delimiter: isSpaced ? `${delimiter} ` : delimiter, unlikely }];
    } catch {
      // By this one, a field is misquoted.
      return [];
    }
  });
  return found.toSorted((one, other) => one.unlikely - other.unlikely)[0]?.delimiter ?? ",";
}

/** How many rows above the header are titles. */
function titlesAbove(rows: readonly Row[]): number {
  // `Report,` may as well be a header, of which one name is missing.
  const isTitle = ({ fields: [first = "", ...others] }: Row): boolean =>
    first.trim() !== "" && others.length !== 1 && others.every((field) => field.trim() === "");
  const titles = rows.findIndex((row) => !isTitle(row));
  if (titles <= 0) return 0;
  const [header, next] = rows.slice(titles) as [Row, Row | undefined];
  const names = header.fields.map((field) => field.trim()).filter((field) => field !== "");
  const isHeader =
    new Set(names).size === names.length && !names.some((name) => /^[\d.,-]+$/.test(name));
  const isEven = next === undefined || next.fields.length === header.fields.length;
  return isHeader && isEven ? titles : 0;
}

/** Trimmed; the second `score` is `score_2`, the third column without a name `column_3`. */
function columnNames(fields: readonly string[]): string[] {
  const names: string[] = [];
  for (const [index, field] of fields.entries()) {
    const name = field.trim() || `column_${index + 1}`;
    let unique = name;
    for (let copy = 2; names.includes(unique); copy++) unique = `${name}_${copy}`;
    names.push(unique);
  }
  return names;
}

/**
 * Where a column is: the one of that name, or the only one of that name but for case and spaces.
 *
 * @throws {RecordsError} `invalid-input` when there is none or more than one; it names those there are.
 * @internal
 */
export function columnIndex(columns: readonly string[], name: string): number {
  const index = columns.indexOf(name);
  if (index >= 0) return index;
  const plain = name.trim().toLowerCase();
  const alike = columns.filter((column) => column.toLowerCase() === plain);
  if (alike.length === 1) return columns.indexOf(alike[0] as string);
  const what = alike.length === 0 ? "there is no column" : "more than one column could be";
  const message = `${what} ${JSON.stringify(name)}, only ${columns.join(", ")}`;
  throw new RecordsError("invalid-input", message);
}
