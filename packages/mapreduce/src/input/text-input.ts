import {
  type ByteSource,
  type Compression,
  checkDelimiter,
  checkTextOptions,
  csvFields,
  isPlainText,
  lineOf,
  type NumberFormat,
  numberReader,
  openCsv,
  openText,
  readBatches,
  type RecordBatch as Records,
  type RecordBorders,
  recordStart,
  type TextOptions,
} from "@quorate/records";
import { checkAborted } from "../check-aborted.ts";
import { checkJob } from "./input-error.ts";
import {
  type FileFormat,
  FileInput,
  type FileInputDependencies,
  type FileOptions,
  type OpenedFile,
} from "./file-input.ts";
import type { CsvLines, Input, ReadOptions, RecordBatch, Split } from "./input.ts";

export interface TextFileOptions extends FileOptions {
  /**
   * How letters are written, by any name that `TextDecoder` knows: "windows-1252", "utf-16le". A file
   * that is not UTF-8 is one split.
   *
   * @default what a byte-order mark says, else UTF-8
   */
  readonly encoding?: string;
}

/** With how `record.number()` reads numbers that are text. */
export interface JsonOptions extends TextFileOptions, NumberFormat {}

export interface CsvOptions extends TextFileOptions, NumberFormat {
  /**
   * Whether a row above the records names the columns; then it is no record, and `record.field("name")`
   * works. Empty rows and titles above it are passed over.
   *
   * @default true
   */
  readonly header?: boolean;
  /**
   * One character, not a quote or a newline.
   *
   * @default what an Excel line `sep=;` says, or the first rows look like; else ","
   */
  readonly delimiter?: string;
  /**
   * Whether fields in quotes may hold newlines. If not, a quote that is not closed spoils one line only.
   *
   * @default true
   */
  readonly multiline?: boolean;
}

/**
 * Each line of files, folders, globs, or standard input (`-`). A line ends with LF or CR LF, or with CR
 * in a file that has no LF; that is no part of the record. Empty lines are records. A byte-order mark is
 * left out.
 */
export function textLines(
  paths: string | readonly string[],
  options: TextFileOptions = {},
  dependencies: FileInputDependencies = {},
): Input {
  return new FileInput(paths, new TextFormat(options), dependencies);
}

/** Each line, but for blank ones, as a record to be read with `record.json()` or `record.field(name)`. */
export function jsonLines(
  paths: string | readonly string[],
  options: JsonOptions = {},
  dependencies: FileInputDependencies = {},
): Input {
  return new FileInput(paths, new TextFormat(options, { isJson: true }), dependencies);
}

/**
 * The records of CSV files (RFC 4180, and as spreadsheets write them), to be read with `record.csv()` or
 * `record.field(column)`. Rows with nothing in them are left out.
 */
export function csvFiles(
  paths: string | readonly string[],
  options: CsvOptions = {},
  dependencies: FileInputDependencies = {},
): Input {
  const { header = true, delimiter, multiline = true } = options;
  if (delimiter !== undefined) checkJob(() => checkDelimiter(delimiter));
  const format = new TextFormat(options, { csv: { header, delimiter, multiline } });
  return new FileInput(paths, format, dependencies);
}

interface Kind {
  readonly isJson?: boolean;
  readonly csv?: {
    readonly header: boolean;
    readonly delimiter: string | undefined;
    readonly multiline: boolean;
  };
}

class TextFormat implements FileFormat {
  readonly alignment = 1;
  readonly #options: TextFileOptions & NumberFormat;
  readonly #kind: Kind;

  constructor(options: TextFileOptions & NumberFormat, kind: Kind = {}) {
    this.#options = options;
    this.#kind = kind;
    checkJob(() => {
      checkTextOptions(options);
      numberReader(options);
    });
  }

  get csv(): CsvLines | undefined {
    const { csv } = this.#kind;
    return csv && { delimiter: csv.delimiter ?? ",", header: csv.header, multiline: csv.multiline };
  }

  get lines(): Input["lines"] {
    return { encoding: this.#options.encoding };
  }

  get ofRecords(): Required<Pick<RecordBatch, "isJson" | "numbers">> {
    return { isJson: this.#kind.isJson ?? false, numbers: this.#options };
  }

  canSplit(path: string, head: Uint8Array): boolean {
    return isPlainText(head, this.#textOptions(path));
  }

  async describe(file: OpenedFile, path: string): Promise<readonly string[]> {
    const text = await openText(file.from(0), this.#textOptions(path));
    const { csv: options, isJson = false } = this.#kind;
    const packed = text.compression === "none" ? "" : `, packed with ${text.compression}`;
    const written = `${text.encoding.toUpperCase()}${packed}`;
    if (!options) {
      text.source.close();
      return [`${isJson ? "JSON lines" : "text"}, ${written}`];
    }
    const { csv, source } = await openCsv(text, options);
    source.close();
    const guess = csv.isDelimiterGuessed ? " (a guess; if it is wrong, set delimiter)" : "";
    const header = options.header ? "" : ", no header";
    return [`CSV, ${written}, delimiter ${JSON.stringify(csv.delimiter)}${guess}${header}`];
  }

  async *read(file: OpenedFile, split: Split, options: ReadOptions): AsyncGenerator<RecordBatch> {
    const { csv: csvOptions, isJson = false } = this.#kind;
    const text = await openText(file.from(0), this.#textOptions(split.file));
    const { csv, source } = csvOptions
      ? await openCsv(text, csvOptions)
      : { csv: undefined, source: text.source };
    const { lineEnd } = text;
    const delimiter = csvOptions?.multiline ? csv?.delimiter : undefined;
    const isPart = text.start !== undefined && split.end !== null;
    const whole = { offset: (text.start ?? 0) + (csv?.offset ?? 0), source };
    const part = isPart ? partOf(file, split, whole.offset, { lineEnd, delimiter }) : whole;
    if (!part) return;
    const isFromStart = part.offset === whole.offset;
    const known = { offset: 0, lines: 0 };
    const lineIn = (batch: Records, index: number): number => {
      if (isFromStart) return lineOf(batch, index, lineEnd);
      const offset = batch.offset + batch.starts[index]!;
      known.lines += linesBetween(file, known.offset, offset, lineEnd);
      known.offset = offset;
      return known.lines + 1;
    };
    const ofAll = {
      ...(csv && {
        csv: { columns: csv.columns, fields: (record: string) => csvFields(record, csv.delimiter) },
      }),
      ...this.ofRecords,
    };
    const batches = readBatches(part.source, {
      ...{ lineEnd, delimiter, skipsBlank: isJson || csv !== undefined, offset: part.offset },
      line: isFromStart ? (csv?.line ?? 0) : NaN,
      ...{ maxRecordBytes: options.maxRecordBytes, onTooLarge: options.onTooLarge },
      onChunk: () => checkAborted(options.signal),
    });
    for await (const batch of batches) {
      yield { ...batch, ...ofAll, lineOf: (index) => lineIn(batch, index) };
    }
  }

  #textOptions(path: string): TextOptions {
    const { compression = "auto", encoding } = this.#options;
    return { compression: compression === "auto" ? compressionNamed(path) : compression, encoding };
  }
}

interface Part {
  readonly source: ByteSource;
  readonly offset: number;
}

/** The records that begin in a split of a file that has none before `first`; undefined if it has none. */
function partOf(
  file: OpenedFile,
  split: Split,
  first: number,
  borders: RecordBorders,
): Part | undefined {
  const start = recordStart(file, split.start, borders);
  const end = recordStart(file, split.end ?? Infinity, borders);
  if (end < start)
    throw new Error("its quotes do not tell where records begin; use { multiline: false }");
  const offset = Math.max(start, first);
  return end > offset ? { source: file.from(offset, end), offset } : undefined;
}

const CHUNK_BYTES = 1_024 * 1_024;

function linesBetween(file: OpenedFile, from: number, to: number, lineEnd: string): number {
  const chunk = Buffer.allocUnsafe(Math.max(0, Math.min(to - from, CHUNK_BYTES)));
  let lines = 0;
  for (let at = from; at < to;) {
    const count = file.read(chunk.subarray(0, to - at), at);
    if (count === 0) break;
    const part = chunk.subarray(0, count);
    for (let end = part.indexOf(lineEnd); end >= 0; end = part.indexOf(lineEnd, end + 1)) lines++;
    at += count;
  }
  return lines;
}

/** What a name says that a file is packed with; its first bytes tell more. */
export function compressionNamed(path: string): "auto" | Compression {
  if (path.endsWith(".gz")) return "gzip";
  return path.endsWith(".zst") ? "zstd" : "auto";
}
