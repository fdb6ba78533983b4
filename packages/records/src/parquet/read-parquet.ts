import { closeSync, fstatSync, openSync, readSync } from "node:fs";
import { is, type OptionRules } from "@quorate/runtime/options/internal";
import { type Fields, parseFields, type RowOf } from "../fields.ts";
import { amended, jsonLines, type RecordFormat } from "../formats.ts";
import { JSON_OPTION_RULES, type JsonOptions } from "../json/parse-json.ts";
import { READ_OPTION_RULES, type ReadOptions, readRecords } from "../read-records.ts";
import type { RandomAccess } from "../record-start.ts";
import { validate } from "../records-error.ts";
import { PARQUET_RULES, ParquetFile, type ParquetOptions } from "./parquet-file.ts";

/** Options for {@link readParquet}. */
export interface ReadParquetOptions<F extends Fields = Fields>
  extends ParquetOptions, JsonOptions, ReadOptions {
  /**
   * The columns to read, with their types: `{ id: "text", total: "number", note: "text?" }`. Takes
   * the place of `columns`. An optional field is `undefined` if the file has no such column.
   *
   * @default all columns, as JSON values
   */
  readonly fields?: F;
}

const RULES: OptionRules<ReadParquetOptions> = {
  ...PARQUET_RULES,
  ...JSON_OPTION_RULES,
  ...READ_OPTION_RULES,
  fields: is.anything,
};

const FILE = is.either({ ...is.nonEmptyString, expected: "a path" }, is.bytes);

/**
 * Reads the rows of a Parquet file, one page of each column at a time.
 *
 * @param file The path of a local file, or the file's bytes.
 * @example
 * ```ts
 * const fields = { city: "text", total: "number" } as const;
 * for await (const { city, total } of readParquet("orders.parquet", { fields })) {
 *   console.log(city, total);
 * }
 * ```
 * @throws {RecordsError} `invalid-option` immediately. The iteration throws the other codes, with
 *   the row number as the line, or the error of `fs.open`.
 */
export function readParquet<F extends Fields>(
  file: string | Uint8Array,
  options: ReadParquetOptions<F> & { readonly fields: F },
): AsyncGenerator<RowOf<F>, void>;
export function readParquet<T = Record<string, unknown>>(
  file: string | Uint8Array,
  options?: ReadParquetOptions,
): AsyncGenerator<T, void>;
export function readParquet(
  file: string | Uint8Array,
  given?: ReadParquetOptions,
): AsyncGenerator<unknown, void> {
  validate.argument("file", file, FILE);
  const options = validate.options("readParquet", given, RULES);
  const { fields, largeIntegers, maxRecordBytes, onInvalid } = options;
  const specs = fields === undefined ? [] : parseFields(fields);
  const optional = specs.filter(({ isOptional }) => isOptional).map(({ name }) => name);
  const columns = fields ? Object.keys(fields) : options.columns;
  const format: RecordFormat<unknown> = fields
    ? jsonLines({ fields, largeIntegers })
    : jsonLines({ largeIntegers });
  let parquet: ParquetFile;
  const lines = linesOf(file, { ...options, columns }, optional, (opened) => (parquet = opened));
  const rows = amended(format, (row) => parquet.addAliases?.(row));
  return readRecords(lines, rows, { maxRecordBytes, onInvalid });
}

async function* linesOf(
  file: string | Uint8Array,
  options: ParquetOptions,
  optional: readonly string[],
  onOpen: (parquet: ParquetFile) => void,
): AsyncGenerator<string> {
  const bytes = typeof file === "string" ? openFile(file) : inMemory(file);
  try {
    const stored = optional.length > 0 ? await ParquetFile.columnNames(bytes) : [];
    const nulls = optional
      .filter((name) => !stored.some((each) => normalized(each) === normalized(name)))
      .map((name) => [name, "null"] as const);
    const parquet = await ParquetFile.open(bytes, options, nulls);
    onOpen(parquet);
    for (const rowGroup of parquet.rowGroups) yield* parquet.lines(rowGroup);
  } finally {
    bytes.close?.();
  }
}

function normalized(name: string): string {
  return name.trim().toLowerCase();
}

interface OpenBytes extends RandomAccess {
  close?(): void;
}

function openFile(path: string): OpenBytes {
  const descriptor = openSync(path, "r");
  return {
    size: fstatSync(descriptor).size,
    read: (into, position) => readSync(descriptor, into, { position }),
    close: () => closeSync(descriptor),
  };
}

function inMemory(bytes: Uint8Array): OpenBytes {
  return {
    size: bytes.length,
    read(into, position) {
      const part = bytes.subarray(position, position + into.length);
      into.set(part);
      return part.length;
    },
  };
}
