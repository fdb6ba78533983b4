import { describeValue, is, type OptionRules } from "@quorate/runtime/options/internal";
import {
  type AsyncBuffer,
  type ColumnMetaData,
  type FileMetaData,
  parquetMetadataAsync,
  parquetSchema,
  type RowGroup,
  type SchemaTree,
} from "hyparquet";
import { columnIndex } from "../column-names.ts";
import type { RandomAccess } from "../record-start.ts";
import { withLegacyAnnotation } from "./convert-values.ts";
import { decodeRowGroup, type GroupSource } from "./decode-row-group.ts";
import { constantColumn, storedColumn } from "./decoded-column.ts";
import { DECOMPRESSORS } from "./decompressors.ts";
import { footerBytes } from "./file-bytes.ts";
import { LineOffsets } from "./line-offsets.ts";
import { invalid, unreadable } from "./parquet-errors.ts";
import { type DecodedRows, layoutOf, ParquetRows, type RowLayout } from "./parquet-rows.ts";

/** Options for reading Parquet. */
export interface ParquetOptions {
  /**
   * The top-level columns to read. The bytes of the other columns are never fetched.
   *
   * @default all columns
   */
  readonly columns?: readonly string[] | undefined;
  /**
   * Reads binary columns as UTF-8 strings instead of base64. Old versions of Hive and Impala
   * stored strings this way.
   *
   * @default false
   */
  readonly binaryAsString?: boolean | undefined;
  /**
   * Maximum uncompressed size of the selected columns in one row group. A file with a larger row
   * group is rejected before any row is read. Memory use depends only on the size of the pages.
   *
   * @default no limit for a row group, and 256 MiB for each of its pages
   */
  readonly maxRowGroupBytes?: number | undefined;
}

export const PARQUET_RULES: OptionRules<ParquetOptions> = {
  columns: {
    ...is.arrayOf(is.string),
    expected: "a non-empty array of column names",
    accepts: (value) => Array.isArray(value) && value.length > 0,
  },
  binaryAsString: is.boolean,
  maxRowGroupBytes: is.integer({ min: 1, max: Infinity }),
};

export interface ParquetRowGroup {
  /** Position of the group's first byte in the file. */
  readonly offset: number;
  /** Number of rows in the groups before this one. */
  readonly firstRow: number;
  readonly rows: number;
  /** Number of values in the selected columns. */
  readonly values: number;
  /** The size of the group in the file, with all its columns. */
  readonly bytes: number;
}

/** Columns that the file does not store, each with the JSON text of its value in every row. */
type Constants = readonly (readonly [name: string, json: string])[];

/** DuckDB ends a page at about 100 MB, and pyarrow at 1 MB. */
const MAX_PAGE_BYTES = 256 * 2 ** 20;
const CHUNK_CHARACTERS = 64 * 2 ** 10;
const MAGIC = "PAR1";
const FOOTER_OPTIONS = { initialFetchSize: 64 * 2 ** 10, geoparquet: false };

/**
 * A Parquet file. Its rows are defined as JSON lines, so that fields, invalid records and size limits
 * work as they do for text. `rows` gives the same results without creating the lines.
 */
export class ParquetFile {
  readonly rowGroups: readonly ParquetRowGroup[];
  /** To be called with each row that is parsed from `lines`. See `group-aliases.ts`. */
  readonly addAliases: ((row: unknown) => void) | undefined;
  readonly #source: GroupSource;
  readonly #schema: SchemaTree;
  /** The metadata of each row group, by its first row. */
  readonly #groups = new Map<number, RowGroup>();
  readonly #layout: RowLayout;

  private constructor(
    file: RandomAccess,
    metadata: FileMetaData,
    options: ParquetOptions,
    constants: Constants = [],
  ) {
    const { binaryAsString = false, maxRowGroupBytes } = options;
    this.#schema = parquetSchema({ schema: metadata.schema.map(withLegacyAnnotation) });
    const { children } = this.#schema;
    const names = children.map(({ element }) => element.name);
    names.push(...constants.map(([name]) => name));
    const columns = [...new Set(options.columns ?? names)].map((name) => {
      const at = columnIndex(names, name);
      const column = children[at];
      if (!column) return constantColumn(name, constants[at - children.length]![1]);
      if (names.filter((other) => other === column.element.name).length > 1) {
        throw invalid(`the Parquet file has several columns named ${describeValue(name)}`);
      }
      return storedColumn(name, column, binaryAsString);
    });
    this.#layout = layoutOf(columns);
    this.addAliases = this.#layout.addAliases;
    this.#source = { file, maxPageBytes: maxRowGroupBytes ?? MAX_PAGE_BYTES };
    const selected = new Set(columns.map(({ name }) => name));
    const groups = metadata.row_groups.filter((group) => group.num_rows > 0n);
    let firstRow = 0;
    this.rowGroups = groups.map((group) => {
      const all = group.columns.flatMap((chunk) => chunk.meta_data ?? []);
      const chunks = all.filter((chunk) => selected.has(chunk.path_in_schema[0]));
      checkChunks(chunks, maxRowGroupBytes ?? Infinity);
      const offset = Number(all[0]!.data_page_offset);
      const values = chunks.reduce((sum, chunk) => sum + Number(chunk.num_values), 0);
      const rows = Number(group.num_rows);
      const stored = all.reduce((sum, chunk) => sum + Number(chunk.total_compressed_size), 0);
      this.#groups.set(firstRow, group);
      firstRow += rows;
      return { offset, firstRow: firstRow - rows, rows, values, bytes: stored };
    });
  }

  /** Reads the footer. @throws {RecordsError} `invalid-input` */
  static open(
    file: RandomAccess,
    options: ParquetOptions,
    constants: Constants = [],
  ): Promise<ParquetFile> {
    return readFooter(file, (metadata) => new ParquetFile(file, metadata, options, constants));
  }

  /** Reads the names of the top-level columns. @throws {RecordsError} `invalid-input` */
  static columnNames(this: void, file: RandomAccess): Promise<string[]> {
    return readFooter(file, (metadata) =>
      parquetSchema(metadata).children.map(({ element }) => element.name),
    );
  }

  /** Yields a row group's JSON lines in chunks. @throws {RecordsError} `invalid-input` */
  async *lines(rowGroup: ParquetRowGroup): AsyncGenerator<string> {
    let { firstRow } = rowGroup;
    for (const decoded of this.#decode(rowGroup)) {
      const { count } = decoded;
      try {
        let chunk = "";
        for (let row = 0; row < count; row++) {
          chunk += decoded.line(row);
          if (chunk.length < CHUNK_CHARACTERS) continue;
          yield chunk;
          chunk = "";
        }
        yield chunk;
      } catch (error) {
        throw unreadable(`rows ${firstRow + 1} to ${firstRow + count}`, error);
      }
      firstRow += count;
    }
  }

  /** Yields a row group's rows in batches. @throws {RecordsError} `invalid-input` */
  async *rows(rowGroup: ParquetRowGroup): AsyncGenerator<ParquetRows> {
    // This second decoding is lazy: it runs only if a job asks for a row's offset.
    const offsets = new LineOffsets(this.#decode(rowGroup), rowGroup.firstRow, rowGroup.offset);
    let { firstRow } = rowGroup;
    for (const decoded of this.#decode(rowGroup)) {
      const { count } = decoded;
      try {
        for (let row = 0; row < count;) {
          const rows = new ParquetRows(decoded, { offsets, line: firstRow }, row);
          row += rows.count;
          yield rows;
        }
      } catch (error) {
        throw unreadable(`rows ${firstRow + 1} to ${firstRow + count}`, error);
      }
      firstRow += count;
    }
  }

  #decode({ firstRow }: ParquetRowGroup): Generator<DecodedRows, void> {
    return decodeRowGroup(this.#source, this.#schema, this.#groups.get(firstRow)!, this.#layout);
  }
}

async function readFooter<T>(file: RandomAccess, use: (metadata: FileMetaData) => T): Promise<T> {
  const bytes = footerBytes(file);
  await checkMagic(bytes);
  try {
    return use(await parquetMetadataAsync(bytes, FOOTER_OPTIONS));
  } catch (error) {
    throw unreadable("the footer", error);
  }
}

function checkChunks(chunks: readonly ColumnMetaData[], maxBytes: number): void {
  let bytes = 0;
  for (const { codec, total_uncompressed_size: size } of chunks) {
    bytes += Number(size);
    if (codec === "UNCOMPRESSED" || codec === "SNAPPY" || codec in DECOMPRESSORS) continue;
    throw invalid(
      `Parquet compression ${codec} is not supported; use Snappy, zstd, LZ4, gzip or Brotli`,
    );
  }
  if (bytes <= maxBytes) return;
  throw invalid(
    `a Parquet row group has ${bytes} bytes, more than maxRowGroupBytes (${maxBytes}); ` +
      "select fewer columns, or raise the limit",
  );
}

async function checkMagic(bytes: AsyncBuffer): Promise<void> {
  const magicAt = async (position: number): Promise<string> =>
    Buffer.from(await bytes.slice(position, position + MAGIC.length)).toString("latin1");
  if (bytes.byteLength === 0) throw invalid("the file is empty, which no Parquet file is");
  const first = bytes.byteLength < MAGIC.length ? "" : await magicAt(0);
  if (first === "PARE") throw invalid("encrypted Parquet files are not supported");
  if (first.startsWith("\x1f\x8b")) throw invalid("the file is gzipped; decompress it first");
  if (first !== MAGIC) throw invalid(`the file is not Parquet: it does not start with ${MAGIC}`);
  if ((await magicAt(bytes.byteLength - MAGIC.length)) !== MAGIC) {
    throw invalid("the Parquet file has no footer: it is truncated, or still being written");
  }
}
