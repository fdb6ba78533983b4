import { Readable } from "node:stream";
import { chunkSource, JSON_OPTION_RULES, readBatches } from "@quorate/records/internal";
import type { JsonOptions } from "@quorate/records";
import { PARQUET_RULES, ParquetFile } from "@quorate/records/parquet/internal";
import type { ParquetOptions } from "@quorate/records/parquet";
import type { OptionRules } from "@quorate/runtime/options/internal";
import { checkAborted } from "../check-aborted.ts";
import {
  type FileFormat,
  FileInput,
  type FileInputDependencies,
  type TableFiles,
} from "../input/file-input.ts";
import { STANDARD_INPUT } from "../input/input-files.ts";
import type { Input, ReadOptions, RecordBatch, Split, TablePart } from "../input/input.ts";
import type { OpenedFile } from "../disk/opened-file.ts";
import { MapReduceError, validate } from "../mapreduce-error.ts";
import { parquetTable } from "./parquet-table.ts";

/** Options for {@link parquetFiles}. */
export interface ParquetFilesOptions extends ParquetOptions, JsonOptions {}

const RULES: OptionRules<ParquetFilesOptions> = { ...PARQUET_RULES, ...JSON_OPTION_RULES };

const NO_BYTES = {
  bytes: new Uint8Array(),
  starts: new Uint32Array(),
  ends: new Uint32Array(),
  offset: 0,
};

/**
 * Reads the rows of Parquet files, directories or globs. Each record is a row as a JSON object:
 * access it with `record.field(name)`, `record.number(name)` or `record.json()`. Files are split
 * between row groups. Set `columns`, so that the other columns are not read.
 *
 * The files are one table. Hive-style directories such as `day=2026-05-01` are columns, and a column
 * that only some files have is null in the others.
 */
export function parquetFiles(
  paths: string | readonly string[],
  options: ParquetFilesOptions = {},
  dependencies: FileInputDependencies = {},
): Input {
  const format = new ParquetFormat(validate.options("parquetFiles", options, RULES));
  return new FileInput(paths, format, dependencies);
}

class ParquetFormat implements FileFormat {
  readonly alignment = 1;
  readonly ofRecords: Input["ofRecords"];
  readonly #options: ParquetFilesOptions;

  constructor(options: ParquetFilesOptions) {
    this.#options = options;
    this.ofRecords = { isJson: true, numbers: options };
  }

  /** An empty file is not split, so that it is read and rejected instead of having no splits. */
  canSplit(_path: string, head: Uint8Array): boolean {
    return head.length > 0;
  }

  table(files: TableFiles): Promise<ReadonlyMap<string, TablePart>> {
    return parquetTable(files, this.#options.columns);
  }

  async describe(file: OpenedFile, _path: string, table?: TablePart): Promise<readonly string[]> {
    const { rowGroups } = await this.#open(file, table);
    return [`Parquet, row groups: ${rowGroups.length}`];
  }

  /** A row group belongs to the split that contains its offset. */
  async *read(file: OpenedFile, split: Split, options: ReadOptions): AsyncGenerator<RecordBatch> {
    if (split.file === STANDARD_INPUT) {
      const message = "parquetFiles cannot read standard input; save the data to a file first";
      throw new MapReduceError("invalid-input", message);
    }
    const parquet = await this.#open(file, split.table);
    for (const rowGroup of parquet.rowGroups) {
      if (rowGroup.offset < split.start || rowGroup.offset >= (split.end ?? Infinity)) continue;
      if (!options.acceptsRows) {
        yield* this.#cut(
          parquet,
          parquet.lines(rowGroup),
          { offset: rowGroup.offset, line: rowGroup.firstRow },
          options,
        );
        continue;
      }
      for await (const rows of parquet.rows(rowGroup)) {
        if (rows.maxLineBytes > options.maxRecordBytes) {
          const lines = rows.lines();
          yield* this.#cut(parquet, Readable.from([lines.bytes]), lines, options);
          continue;
        }
        const storedBytes = Math.round((rowGroup.bytes * rows.count) / rowGroup.rows);
        yield { ...NO_BYTES, ...this.ofRecords, count: rows.count, rows, storedBytes };
      }
    }
  }

  /** Cuts JSON lines into records, and enforces `maxRecordBytes`. */
  async *#cut(
    { addAliases }: ParquetFile,
    lines: AsyncIterable<string | Uint8Array>,
    { offset, line }: { readonly offset: number; readonly line: number },
    { maxRecordBytes, onTooLarge, signal }: ReadOptions,
  ): AsyncGenerator<RecordBatch> {
    const onChunk = (): void => checkAborted(signal);
    const options = { offset, line, maxRecordBytes, onTooLarge, onChunk };
    for await (const batch of readBatches(chunkSource(lines), options)) {
      yield { ...batch, ...this.ofRecords, addAliases, lineOf: (index) => batch.line + index + 1 };
    }
  }

  #open(file: OpenedFile, table: TablePart | undefined): Promise<ParquetFile> {
    const columns = this.#options.columns ?? table?.columns;
    return ParquetFile.open(file, { ...this.#options, columns }, table?.constants);
  }
}
