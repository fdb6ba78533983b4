import { BYTE_ORDER_MARK, csvRecord, type CsvValue } from "@quorate/records";
import { checkDelimiter } from "@quorate/records/internal";
import { is, messageOf, type OptionRules, required } from "@quorate/runtime/options/internal";
import { checkJob, MapReduceError, validate } from "../mapreduce-error.ts";
import type { ColumnUse, Output } from "./output.ts";
import { PART_FILE_RULES, type PartFileOptions } from "./part-file.ts";
import { lineOutput, unwritable } from "./text-files.ts";

export interface CsvOutputOptions extends PartFileOptions {
  /** The column names, in order. */
  readonly columns: readonly string[];
  /**
   * Whether each file starts with a row of column names.
   *
   * @default true
   */
  readonly header?: boolean;
  /**
   * One character other than a quote or a line break.
   *
   * @default ","
   */
  readonly delimiter?: string;
  /**
   * Starts each file with a UTF-8 byte-order mark. Without it, Excel assumes the system's legacy
   * encoding and garbles non-ASCII text such as Chinese.
   *
   * @default false
   */
  readonly byteOrderMark?: boolean;
  /**
   * Prevents formula injection in files that are opened as spreadsheets. A cell that starts with
   * `=`, `+`, `-`, `@`, a tab or a line break gets a leading apostrophe, which makes it text.
   * Negative numbers are unchanged, but `+39 06 1234` is escaped. Programs other than spreadsheets
   * read the apostrophe as part of the cell.
   *
   * @default the value of `byteOrderMark`
   */
  readonly escapeFormulas?: boolean;
}

const RULES: OptionRules<CsvOutputOptions> = {
  ...PART_FILE_RULES,
  columns: required({
    expected: "a non-empty array of column names",
    accepts: (value) => Array.isArray(value) && value.length > 0,
    items: is.string,
  }),
  header: is.boolean,
  delimiter: is.string,
  byteOrderMark: is.boolean,
  escapeFormulas: is.boolean,
};

/**
 * Writes records as CSV rows (RFC 4180, with LF line ends). A record is an object, whose properties
 * are looked up by column name, or an array with one element per column. Nested objects and arrays
 * are written as JSON, dates in ISO 8601 format, and `null` and `undefined` as empty cells.
 * The job fails if a column is a property of none of its records.
 */
export function csvOutput<R extends object>(options: CsvOutputOptions): Output<R> {
  const {
    columns,
    header = true,
    delimiter = ",",
    byteOrderMark = false,
    escapeFormulas = byteOrderMark,
  } = validate.options("csvOutput", options, RULES);
  checkJob(() => checkDelimiter(delimiter));
  const rowOptions = { escapeFormulas };
  const row = (values: readonly CsvValue[]): string => {
    try {
      return csvRecord(values, delimiter, rowOptions);
    } catch (cause) {
      const message = `cannot write a record as CSV: ${messageOf(cause)}`;
      throw new MapReduceError("output-failed", message, { cause });
    }
  };
  const preamble = (byteOrderMark ? BYTE_ORDER_MARK : "") + (header ? `${row(columns)}\n` : "");
  return {
    open(target) {
      let absent = columns;
      return lineOutput<R>(options, {
        extension: ".csv",
        preamble,
        write(record, file) {
          file.writeText(row(cellsOf(record, columns)));
          if (absent.length > 0 && target.columns) absent = track(record, absent, target.columns);
        },
      }).open(target);
    },
  };
}

/** Records in `use` which of the columns the record has, and returns those that are still absent. */
function track(record: object, columns: readonly string[], use: ColumnUse): readonly string[] {
  for (const name of columns) {
    if (!use.get(name)) use.set(name, Array.isArray(record) || name in record);
  }
  return columns.filter((name) => !use.get(name));
}

function cellsOf(record: object, columns: readonly string[]): readonly CsvValue[] {
  if (Array.isArray(record)) {
    if (record.length === columns.length) return record as CsvValue[];
    const message = `a record has ${record.length} fields, but csvOutput has ${columns.length} columns`;
    throw new MapReduceError("output-failed", message);
  }
  // Looking up the columns in any of these would silently produce a row of empty cells.
  if (typeof record !== "object" || record === null || Symbol.iterator in record) {
    throw unwritable("csvOutput takes plain objects or arrays", record);
  }
  const cells = columns.map((column) => (record as Readonly<Record<string, CsvValue>>)[column]);
  const hasNoColumn = cells[0] === undefined && !columns.some((column) => column in record);
  if (hasNoColumn && Object.keys(record).length > 0) {
    throw unwritable(`csvOutput takes records with its columns (${columns.join(", ")})`, record);
  }
  return cells;
}
