import {
  describeValue,
  is,
  type OptionRules,
  required,
  type Rule,
} from "@quorate/runtime/options/internal";
import { ByteWriter, ParquetWriter } from "hyparquet-writer";
import { MapReduceError, validate } from "../mapreduce-error.ts";
import type { Output, RecordWriter, WriteBuffer } from "../output/output.ts";
import { PartFile } from "../output/part-file.ts";
import {
  COLUMN_TYPES,
  columnType,
  type ColumnType,
  type ParquetColumnType,
  type StoredValue,
} from "./column-types.ts";

/** Options for {@link parquetOutput}. */
export interface ParquetOutputOptions {
  /**
   * The columns in order, with their types: `{ city: "text", total: "number", note: "text?" }`. A
   * column whose type ends with `?` also accepts `null` and `undefined`.
   */
  readonly columns: Readonly<Record<string, ParquetColumnType | `${ParquetColumnType}?`>>;
  /**
   * Approximate uncompressed size of a row group. Each open file holds one row group in memory, in
   * addition to the run's `memoryBytes`.
   *
   * @default 8 MiB
   */
  readonly rowGroupBytes?: number;
}

interface Column extends ColumnType {
  readonly name: string;
  readonly isOptional: boolean;
}

const ROW_GROUP_BYTES = 8 * 2 ** 20;
/** The size of a number, and the overhead of a string. */
const VALUE_BYTES = 8;

const TYPE_NAME: Rule = {
  expected: is.oneOf(...Object.keys(COLUMN_TYPES), "decimal(PRECISION,SCALE)").expected,
  accepts: (name) => typeof name === "string" && columnType(name) !== undefined,
};
const RULES: OptionRules<ParquetOutputOptions> = {
  columns: required({
    expected: 'an object of column types, such as { city: "text", total: "number" }',
    accepts: (value) =>
      value instanceof Object && !Array.isArray(value) && Object.keys(value).length > 0,
  }),
  rowGroupBytes: is.integer({ min: 1 }),
};

/**
 * Writes records, which are objects, as rows of Snappy-compressed Parquet files. Properties that
 * are not columns are ignored. A value of the wrong type fails the job with `output-failed`.
 */
export function parquetOutput<R extends object>(options: ParquetOutputOptions): Output<R> {
  const { columns: types, rowGroupBytes = ROW_GROUP_BYTES } = validate.options(
    "parquetOutput",
    options,
    RULES,
  );
  const columns = Object.entries(types).map(([name, type]): Column => {
    const isOptional = typeof type === "string" && type.endsWith("?");
    const typeName = isOptional ? type.slice(0, -1) : type;
    validate.argument(`columns.${name}`, typeName, TYPE_NAME);
    return { ...columnType(typeName)!, name, isOptional };
  });
  return {
    open: (target) => new RowWriter(new PartFile(target, ".parquet", {}), columns, rowGroupBytes),
  };
}

class RowWriter implements RecordWriter<object>, WriteBuffer {
  readonly releasable: WriteBuffer = this;
  readonly #file: PartFile;
  readonly #columns: readonly Column[];
  readonly #rowGroupBytes: number;
  readonly #encoded = new ByteWriter(0);
  readonly #schema: ParquetWriter["schema"];
  readonly #parquet: ParquetWriter;
  #rows: (StoredValue | null)[][] = [];
  #pendingBytes = 0;

  constructor(file: PartFile, columns: readonly Column[], rowGroupBytes: number) {
    this.#file = file;
    this.#columns = columns;
    this.#rowGroupBytes = rowGroupBytes;
    const fields = columns.map(({ schema, name, isOptional }) => ({
      ...schema,
      name,
      repetition_type: isOptional ? ("OPTIONAL" as const) : ("REQUIRED" as const),
    }));
    this.#schema = [{ name: "root", num_children: columns.length }, ...fields];
    // The library would serialize JSON itself and round large integers, so it writes these columns
    // as bytes, and only the footer annotates them.
    const schema = this.#schema.map((field) => {
      const { converted_type: annotation, ...bytes } = field;
      return annotation === "JSON" ? bytes : field;
    });
    this.#parquet = new ParquetWriter({ writer: this.#encoded, schema });
  }

  get bytes(): number {
    return this.#file.bytes;
  }

  get heldBytes(): number {
    return this.#pendingBytes + this.#encoded.buffer.byteLength + this.#file.heldBytes;
  }

  /** Ends the row group early. */
  release(): void {
    if (this.#rows.length > 0) this.#writeRowGroup();
    this.#file.release();
    // The library keeps its writer, which counts the file's offsets, so only the memory is replaced.
    this.#encoded.buffer = new ArrayBuffer(0);
    this.#encoded.view = new DataView(this.#encoded.buffer);
  }

  write(record: object): void {
    if (typeof record !== "object" || record === null || Array.isArray(record)) {
      const message = `parquetOutput writes objects, not ${describeValue(record)}`;
      throw new MapReduceError("output-failed", message);
    }
    const row = this.#columns.map((column) =>
      storedValue(column, Reflect.get(record, column.name)),
    );
    this.#rows.push(row);
    for (const value of row) {
      const hasLength = typeof value === "string" || value instanceof Uint8Array;
      this.#pendingBytes += VALUE_BYTES + (hasLength ? value.length : 0);
    }
    if (this.#pendingBytes >= this.#rowGroupBytes) this.#writeRowGroup();
  }

  close(): void {
    if (this.#rows.length > 0) this.#writeRowGroup();
    this.#parquet.schema = this.#schema;
    void this.#parquet.finish();
    this.#drain();
    this.#file.close();
  }

  abandon(): void {
    this.#file.abandon();
  }

  #writeRowGroup(): void {
    const rows = this.#rows;
    const columnData = this.#columns.map(({ name }, index) => ({
      name,
      data: rows.map((row) => row[index]),
    }));
    // The library returns a promise only if its writer has a `flush` method.
    void this.#parquet.write({ columnData, rowGroupSize: rows.length });
    this.#drain();
    this.#rows = [];
    this.#pendingBytes = 0;
  }

  #drain(): void {
    this.#file.write(this.#encoded.getBytes());
    this.#encoded.index = 0;
  }
}

function storedValue(column: Column, value: unknown): StoredValue | null {
  const isAbsent = value === undefined || value === null;
  if (isAbsent && column.isOptional) return null;
  const stored = column.convert(value);
  if (stored !== undefined) return stored;
  const hint = isAbsent ? '; to allow missing values, end its type with "?"' : "";
  const problem = `must be ${column.expected}, not ${describeValue(value)}${hint}`;
  throw new MapReduceError("output-failed", `column ${describeValue(column.name)} ${problem}`);
}
