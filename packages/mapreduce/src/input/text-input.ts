import {
  checkCsvOptions,
  checkTextOptions,
  CSV_OPTION_RULES,
  JSON_OPTION_RULES,
  NUMBER_FORMAT_RULES,
  numberReaderOf,
  TEXT_OPTION_RULES,
} from "@quorate/records/internal";
import type {
  CsvOptions as CsvLayoutOptions,
  JsonOptions as JsonValueOptions,
  NumberFormat,
} from "@quorate/records";
import { is, type OptionRules } from "@quorate/runtime/options/internal";
import { checkJob, validate } from "../mapreduce-error.ts";
import { FileInput, type FileInputDependencies, type FileOptions } from "./file-input.ts";
import type { Input } from "./input.ts";
import { TextFormat } from "./text-format.ts";

export interface TextFileOptions extends FileOptions {
  /**
   * The character encoding, by any name that `TextDecoder` supports, such as `"gb18030"` or
   * `"windows-1252"`. A byte-order mark takes precedence. A file that is not UTF-8 is one split.
   *
   * @default UTF-8, or UTF-16 if detected
   */
  readonly encoding?: string;
}

/** Options for JSON input. The number format applies when `record.number()` parses a string. */
export interface JsonOptions extends TextFileOptions, NumberFormat, JsonValueOptions {}

/** Options for `csvFiles`. The number format applies to `record.number()`. */
export interface CsvOptions extends TextFileOptions, NumberFormat, CsvLayoutOptions {
  /**
   * Whether quoted fields may contain line breaks. If false, an unclosed quote affects only its own
   * line.
   *
   * @default true
   */
  readonly multiline?: boolean;
}

const JSON_RULES: OptionRules<JsonOptions> = {
  ...TEXT_OPTION_RULES,
  ...NUMBER_FORMAT_RULES,
  ...JSON_OPTION_RULES,
};
const CSV_RULES: OptionRules<CsvOptions> = {
  ...TEXT_OPTION_RULES,
  ...NUMBER_FORMAT_RULES,
  ...CSV_OPTION_RULES,
  multiline: is.boolean,
};

/**
 * Reads each line of files, directories, globs or standard input (`-`) as a record. Lines end with
 * LF, CR LF or, in a file without LF, CR. Line ends and a byte-order mark are removed. Empty lines
 * are records.
 */
export function textLines(
  paths: string | readonly string[],
  options: TextFileOptions = {},
  dependencies: FileInputDependencies = {},
): Input {
  const checked = validate.options("textLines", options, TEXT_OPTION_RULES);
  checkJob(() => checkTextOptions(checked));
  return new FileInput(paths, new TextFormat("text", checked), dependencies);
}

/**
 * Reads one JSON value per line, and skips blank lines. Access the values with `record.json()`,
 * `record.field(name)` or `record.number(name)`.
 */
export function jsonLines(
  paths: string | readonly string[],
  options: JsonOptions = {},
  dependencies: FileInputDependencies = {},
): Input {
  return new FileInput(
    paths,
    new TextFormat("json", jsonOptions("jsonLines", options)),
    dependencies,
  );
}

/**
 * Reads files that each contain one JSON array, with each element as a record. Access the values
 * as with `jsonLines`. A file is one split, and is never held in memory as a whole.
 */
export function jsonArrays(
  paths: string | readonly string[],
  options: JsonOptions = {},
  dependencies: FileInputDependencies = {},
): Input {
  const format = new TextFormat("json-array", jsonOptions("jsonArrays", options));
  return new FileInput(paths, format, dependencies);
}

function jsonOptions(owner: string, options: JsonOptions): JsonOptions {
  const checked = validate.options(owner, options, JSON_RULES);
  checkJob(() => {
    checkTextOptions(checked);
    numberReaderOf(checked);
  });
  return checked;
}

/**
 * Reads the rows of CSV files (RFC 4180 and the variants that spreadsheets write), and skips blank
 * rows. Access the fields with `record.field(column)`, `record.number(column)` or `record.csv()`.
 * The delimiter and the header are detected for each file. If they are ambiguous, the job fails and
 * names the option to set.
 */
export function csvFiles(
  paths: string | readonly string[],
  options: CsvOptions = {},
  dependencies: FileInputDependencies = {},
): Input {
  const checked = validate.options("csvFiles", options, CSV_RULES);
  checkJob(() => {
    checkTextOptions(checked);
    checkCsvOptions(checked);
    numberReaderOf(checked);
  });
  return new FileInput(paths, new TextFormat("csv", checked), dependencies);
}
