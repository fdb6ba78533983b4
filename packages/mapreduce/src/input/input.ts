import type { JsonOptions, LargeIntegers, NumberFormat } from "@quorate/records";
import type { ColumnSource, RecordBatch as Lines } from "@quorate/records/internal";
import type { FileIdentity } from "../disk/disk.ts";
import type { OpenLine } from "../task-report.ts";
import type { ObjectVersion } from "../s3/object-version.ts";

/**
 * A source of records. Every worker creates its own copy by loading the job's module, so an input
 * holds only options and no open files.
 */
export interface Input {
  /**
   * Divides the input into splits, in input order. A split is at most about `splitBytes` long,
   * unless the format cannot be split.
   *
   * @throws {MapReduceError} `invalid-input` if the input is missing or unreadable.
   */
  splits(options: SplitOptions): Promise<readonly Split[]>;
  /**
   * Reads the records of one split in order. Each record belongs to exactly one split. The engine
   * finishes a batch before it requests the next, so the input may reuse the batch's buffers.
   *
   * @throws {MapReduceError} `invalid-input` or `record-too-large`.
   */
  read(split: Split, options: ReadOptions): AsyncIterable<RecordBatch>;
  /** Returns an input with the same options that reads other paths. Absent if it has no paths. */
  at?(paths: readonly string[]): Input;
  /** The CSV options, if this is a CSV input. Hadoop tasks use them to parse their lines. */
  readonly csv?: CsvLines | undefined;
  /** Properties that all batches share. Hadoop tasks apply them to the lines that they receive. */
  readonly ofRecords?: Pick<RecordBatch, "isJson" | "numbers"> | undefined;
  /**
   * The paths of a file input, as they were given.
   *
   * @internal
   */
  readonly paths?: readonly string[];
  /**
   * Present if the records are lines of text. `encoding` is the input's option of that name.
   *
   * @internal
   */
  readonly lines?: { readonly encoding: string | undefined } | undefined;
  /**
   * Returns human-readable lines about the format, such as its encoding and delimiter. Called with
   * the first split before the job starts, so it should read only the start of the data.
   */
  describe?(first: Split): readonly string[] | Promise<readonly string[]>;
}

/** The options of a CSV input. */
export interface CsvLines {
  readonly delimiter: string;
  /** Whether each file has a header row. */
  readonly header: boolean;
  /** Whether quoted fields may contain line breaks. @default true */
  readonly multiline?: boolean;
  /** With false, quotes are ordinary characters. */
  readonly quoting?: boolean | undefined;
  readonly escape?: string | undefined;
  /** Column names that were given as an option. They take precedence over a header. */
  readonly columns?: readonly string[] | undefined;
}

export interface SplitOptions {
  /** Target size of one split. */
  readonly splitBytes: number;
  /**
   * The paths of the whole table, if the input reads only some of its files.
   *
   * @internal
   */
  readonly tablePaths?: readonly string[];
  /** @internal */
  readonly signal?: AbortSignal;
}

export interface ReadOptions {
  /** Size limit for one record. A longer record is an error, unless `onTooLarge` is set. */
  readonly maxRecordBytes: number;
  /**
   * Called for each record that is skipped because it exceeds `maxRecordBytes`, with its offset and
   * length. `file` is passed if it differs from the split's file.
   */
  readonly onTooLarge?: (offset: number, bytes: number, file?: string) => void;
  readonly signal?: AbortSignal;
  /**
   * Called if a file's last line was read without a line end.
   *
   * @internal
   */
  readonly onOpenLine?: (line: OpenLine) => void;
  /**
   * Makes a file input read these bytes, in the same way as standard input, instead of opening the
   * split's file. The split must have `start: 0` and `end: null`.
   *
   * @internal
   */
  readonly stream?: AsyncIterable<Uint8Array>;
  /**
   * Allows batches that have `rows` instead of bytes.
   *
   * @internal
   */
  readonly acceptsRows?: boolean;
}

/** The part of an input that one task reads. It is sent to workers as JSON. */
export interface Split {
  /** The file's path, or another name for the data, such as a table name. */
  readonly file: string;
  /** Offset of the first byte. */
  readonly start: number;
  /** Offset after the last byte, or `null` to read to the end when the size is not known. */
  readonly end: number | null;
  /**
   * Marks data that can be read only once, such as standard input. The task runs where the job was
   * started, and gets no retries and no backup attempt.
   */
  readonly once?: true;
  /** The nodes that store the data. The task runs on one of them if possible. */
  readonly hosts?: readonly string[];
  /**
   * Size of the split. If it is set, the engine may merge small splits into one task; see `more`.
   */
  readonly bytes?: number;
  /** Further splits that `read` must read after this one. Their batches must set `file`. */
  readonly more?: readonly Split[];
  /** @internal */
  readonly table?: TablePart;
  /**
   * The file that the offsets refer to. The splits in an older journal have none.
   *
   * @internal
   */
  readonly version?: FileVersion | ObjectVersion;
}

export interface FileVersion {
  readonly bytes: number;
  /** CRC-32C of the start and the end of the first `bytes` bytes, which were the whole file. */
  readonly checksum: number;
  readonly identity: FileIdentity;
}

/** Describes how the rows of one file become rows of a table of several files. */
export interface TablePart {
  /** The columns that the file does not store, each with the JSON text of its value. */
  readonly constants: readonly (readonly [name: string, json: string])[];
  /** The table's columns, unless they are the file's followed by the constants. */
  readonly columns?: readonly string[];
}

/** Records that share one buffer. */
export interface RecordBatch {
  readonly bytes: Uint8Array;
  /** Record `i` is `bytes.subarray(starts[i], ends[i])`. */
  readonly starts: Uint32Array;
  readonly ends: Uint32Array;
  readonly count: number;
  /** Offset of `bytes[0]` in the file. */
  readonly offset: number;
  /** The file that contains the records. @default the split's file */
  readonly file?: string;
  /** The CSV format. Without it, `record.csv()` splits fields at commas. */
  readonly csv?: CsvFormat;
  /** Whether the records are JSON objects, whose properties `record.field()` reads. */
  readonly isJson?: boolean;
  /** Options for parsing numbers in `record.number()` and `record.json()`. */
  readonly numbers?: NumberFormat & JsonOptions;
  /**
   * Whether some records could not be converted from the file's encoding. The engine then calls
   * `record.text()` first, so that they are bad records even for a job that only uses bytes.
   */
  readonly hasInvalidText?: boolean;
  /** Returns the 1-based line on which a record starts. May be slow; called only for errors. */
  readonly lineOf?: (index: number) => number;
  /**
   * The records as decoded columns. If set, `bytes`, `starts` and `ends` are empty.
   *
   * @internal
   */
  readonly rows?: ColumnRows;
  /**
   * The share of the file that `rows` stand for, in bytes.
   *
   * @internal
   */
  readonly storedBytes?: number;
  /**
   * Adds the properties that JSON cannot express to the result of `record.json()`.
   *
   * @internal
   */
  readonly addAliases?: ((row: unknown) => void) | undefined;
}

/** Rows that stand for JSON lines. A method returns undefined if reading the line would throw. */
export interface ColumnRows extends ColumnSource {
  number(name: string, index: number, largeIntegers?: LargeIntegers): number | undefined;
  object(index: number, largeIntegers?: LargeIntegers): object | undefined;
  /** Encodes the rows. Call it at most once. */
  lines(): Lines;
}

export interface CsvFormat {
  /** The column names in order, or `undefined` if there is no header. */
  readonly columns: readonly string[] | undefined;
  /** The delimiter, if the input reports it. */
  readonly delimiter?: string;
  /** Explains why `columns` is undefined although the files have a header. */
  readonly noColumns?: string;
  /**
   * Parses one row.
   *
   * @throws Error if a quoted field is not closed, or text follows its closing quote.
   */
  fields(record: string): readonly string[];
}

/** Size of one read, and the approximate size of a batch. */
export const BATCH_BYTES: number = 1_024 * 1_024;
/** Limits a batch of short records, whose offset arrays would otherwise outgrow its bytes. */
export const MAX_BATCH_RECORDS = 65_536;

/** Reads a split that may be merged, by calling `readOne` for it and for each split in `more`. */
export async function* readMergedSplit(
  { more = [], ...first }: Split,
  options: ReadOptions,
  readOne: (split: Split, options: ReadOptions) => AsyncIterable<RecordBatch>,
): AsyncIterable<RecordBatch> {
  yield* readOne(first, options);
  const { onTooLarge } = options;
  for (const split of more) {
    const { file } = split;
    const forFile = onTooLarge && {
      onTooLarge: (offset: number, bytes: number) => onTooLarge(offset, bytes, file),
    };
    for await (const batch of readOne(split, { ...options, ...forFile })) yield { ...batch, file };
  }
}
