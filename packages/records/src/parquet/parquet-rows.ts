import type { ColumnSource, Vector } from "../columns/vector.ts";
import { JsonRecord } from "../json/json-record.ts";
import { type LargeIntegers, parseJson, wouldBeRounded } from "../json/parse-json.ts";
import { numberReader } from "../number.ts";
import type { RecordBatch } from "../record-cutter.ts";
import { type Column, numberOf, numbersOf } from "./decoded-column.ts";
import { type AddAliases, structAliases } from "./group-aliases.ts";
import { MAX_EXACT_DIGITS } from "./json-encoder.ts";
import type { LineOffsets } from "./line-offsets.ts";

/** A batch ends when its JSON lines may have reached this size. */
const MAX_BATCH_BYTES = 4 * 2 ** 20;
/** Upper bound for the JSON text of a number or a timestamp. */
const MAX_SCALAR_BYTES = 40;
/** Upper bound for the JSON text of one character or byte of a value, as in `\u001f`. */
const MAX_ESCAPED_BYTES = 6;
/** Upper bound for the UTF-8 size of one UTF-16 code unit. */
const MAX_UTF8_BYTES = 3;
const LINE_FEED = 0x0a;
const toNumber = numberReader();

/** The columns of a file, and the data that is derived from them once. */
export interface RowLayout {
  readonly columns: readonly Column[];
  /** The position of each column, by its key. */
  readonly indexes: ReadonlyMap<string, number>;
  /** The JSON text before each column's value: `{"name":` or `,"name":`. */
  readonly prefixes: readonly string[];
  /**
   * A row of nulls, which `object` copies. Every key is an own property of it, so that assigning a
   * column named `__proto__` does not set the prototype.
   */
  readonly template: object;
  /** The positions of the columns whose size must be measured in each row, such as strings. */
  readonly unbounded: readonly number[];
  /**
   * Upper bound for the size of a line, apart from the measured sizes of the `unbounded` values.
   */
  readonly fixedBytes: number;
  /** Adds non-enumerable properties, by which lists and maps of older layouts read as structs. */
  readonly addAliases: AddAliases | undefined;
}

export function layoutOf(columns: readonly Column[]): RowLayout {
  const prefixes = columns.map(({ key }, at) => `${at === 0 ? "{" : ","}${JSON.stringify(key)}:`);
  const scalarBytes = columns.map(({ scale }) => MAX_SCALAR_BYTES + Math.abs(scale));
  return {
    columns,
    indexes: new Map(columns.map(({ key }, at) => [key, at])),
    prefixes,
    addAliases: structAliases(columns.map(({ key, addAliases }) => [key, addAliases])),
    template: Object.fromEntries(columns.map(({ key }) => [key, null])),
    unbounded: [...columns.keys()].filter((at) => columns[at]!.isUnbounded),
    fixedBytes: scalarBytes.reduce(
      (total, bytes) => total + bytes,
      Buffer.byteLength(prefixes.join("")),
    ),
  };
}

/** The decoded columns of consecutive rows, and their representation as JSON lines. */
export class DecodedRows {
  readonly layout: RowLayout;
  /** The values of each column. Empty for a constant column, which the file does not store. */
  readonly values: readonly ArrayLike<unknown>[];
  readonly count: number;

  constructor(layout: RowLayout, values: readonly ArrayLike<unknown>[], count: number) {
    this.layout = layout;
    this.values = values;
    this.count = count;
  }

  /** Returns a value as it was decoded. Nulls may be undefined. */
  value(at: number, row: number): unknown {
    return this.layout.columns[at]!.constant ?? this.values[at]![row];
  }

  /** Returns an upper bound for the size of every line, or Infinity if that needs encoding. */
  maxLineBytes(): number {
    const { columns, unbounded, fixedBytes } = this.layout;
    let bytes = fixedBytes;
    for (const at of unbounded) {
      const { kind, constant } = columns[at]!;
      if (kind === "other") return Infinity;
      bytes += MAX_ESCAPED_BYTES * longest(constant === undefined ? this.values[at]! : [constant]);
    }
    return bytes;
  }

  /** Returns a row as JSON, with a line end. */
  line(row: number): string {
    const { columns, prefixes } = this.layout;
    let line = "";
    for (let at = 0; at < columns.length; at++) {
      line += prefixes[at]! + columns[at]!.encode(this.values[at]![row]);
    }
    return `${line}}\n`;
  }
}

/** The position of the first of some `DecodedRows`, as if the file consisted of JSON lines. */
export interface RowsOrigin {
  readonly offsets: LineOffsets;
  readonly line: number;
}

/**
 * A batch of rows, valid until the next. Its methods return what parsing a row's JSON line would,
 * without creating the line. They return undefined if that would be an error; `lines` then provides
 * the line and its place.
 */
export class ParquetRows implements ColumnSource {
  readonly count: number;
  /** No line of the batch is longer than this. */
  readonly maxLineBytes: number;
  readonly #rows: DecodedRows;
  readonly #origin: RowsOrigin;
  /** The batch's first row in `#rows`. An `index` counts from here, and `at` selects a column. */
  readonly #first: number;
  readonly #layout: RowLayout;
  /**
   * The JSON texts by column and `index`, for columns of the kind "other" (nested or binary).
   * Encoding those can fail, so the constructor does it.
   */
  readonly #texts: readonly string[][];

  /** Takes as many rows from `first` as fit into a batch. Throws if one cannot be encoded. */
  constructor(rows: DecodedRows, origin: RowsOrigin, first: number) {
    const { columns, unbounded, fixedBytes } = rows.layout;
    this.#rows = rows;
    this.#origin = origin;
    this.#first = first;
    this.#layout = rows.layout;
    this.#texts = columns.map(() => []);
    const lineBytes = first === 0 ? rows.maxLineBytes() : Infinity;
    if (lineBytes * rows.count <= MAX_BATCH_BYTES) {
      this.count = rows.count;
      this.maxLineBytes = lineBytes;
      return;
    }
    let row = first;
    let maxLineBytes = 0;
    for (let batchBytes = 0; row < rows.count && batchBytes < MAX_BATCH_BYTES; row++) {
      let bytes = fixedBytes;
      for (const at of unbounded) bytes += this.#prepare(at, row);
      maxLineBytes = Math.max(maxLineBytes, bytes);
      batchBytes += bytes;
    }
    this.count = row - first;
    this.maxLineBytes = maxLineBytes;
  }

  decode(vectors: readonly Vector[], first: number, limit: number): number {
    const count = Math.min(limit, this.count - first);
    const row = this.#first + first;
    for (const vector of vectors) {
      vector.reserve(count);
      const at = this.#layout.indexes.get(vector.name) ?? -1;
      const column = this.#layout.columns[at];
      const values = column?.name === undefined ? undefined : this.#rows.values[at];
      if (vector.wantsNumbers) {
        const numbers = vector.numbers.subarray(0, count);
        if (values) numbersOf(column!, values, row, numbers);
        else numbers.fill(NaN);
      }
      if (!vector.wantsTexts) continue;
      const { texts } = vector;
      if (column?.kind === "scalar" && Array.isArray(values)) {
        for (let index = 0; index < count; index++) {
          const value: unknown = values[row + index];
          texts[index] = typeof value === "string" ? value : undefined;
        }
      } else {
        texts.fill(undefined, 0, count);
      }
    }
    return count;
  }

  otherText({ name }: Vector, index: number): string | undefined {
    return this.text(name, index);
  }

  /** Same as `JsonRecord.text`. */
  text(name: string, index: number): string | undefined {
    const at = this.#layout.indexes.get(name);
    if (at === undefined) return undefined;
    const value = this.#rows.value(at, this.#first + index);
    if (value === null || value === undefined) return undefined;
    const column = this.#layout.columns[at]!;
    if (column.kind === "scalar") {
      if (typeof value === "string") return value;
      const isSafe = typeof value === "number" && Math.abs(value) <= Number.MAX_SAFE_INTEGER;
      if (isSafe || typeof value === "bigint" || typeof value === "boolean") return String(value);
    } else if (column.kind === "decimal") {
      const json = column.encode(value);
      if (column.isQuoted) return json.slice(1, -1);
      if (json.length <= MAX_EXACT_DIGITS) return String(Number(json));
    }
    return unlessInvalid(() => this.#cell(at, index).text(""));
  }

  /** Same as `JsonRecord.number`, except that "round" accepts any integer. */
  number(name: string, index: number, largeIntegers?: LargeIntegers): number | undefined {
    const at = this.#layout.indexes.get(name);
    if (at === undefined) return undefined;
    const value = this.#rows.value(at, this.#first + index);
    if (value === null || value === undefined) return undefined;
    return (
      numberOf(this.#layout.columns[at]!, value) ?? this.#parseNumber(at, index, largeIntegers)
    );
  }

  /** Same as `parseJson` for the row's line. */
  object(index: number, largeIntegers?: LargeIntegers): object | undefined {
    const { columns, template } = this.#layout;
    const object: Record<string, unknown> = { ...template };
    for (let at = 0; at < columns.length; at++) {
      const column = columns[at]!;
      const value = this.#rows.value(at, this.#first + index);
      if (value === null || value === undefined) continue;
      const isSame =
        column.kind === "scalar" && (typeof value === "string" || typeof value === "boolean");
      let member: unknown = isSame ? value : column.isQuoted ? undefined : numberOf(column, value);
      member ??= this.#parseValue(at, index, largeIntegers);
      if (member === undefined) return undefined;
      object[column.key] = member;
    }
    this.#layout.addAliases?.(object);
    return object;
  }

  /** Encodes the rows as JSON lines. Their offset requires encoding the earlier rows too. */
  lines(): RecordBatch {
    const { count } = this;
    const { prefixes } = this.#layout;
    let text = "";
    for (let index = 0; index < count; index++) {
      for (let at = 0; at < prefixes.length; at++) text += prefixes[at]! + this.#json(at, index);
      text += "}\n";
    }
    const bytes = Buffer.from(text);
    const starts = new Uint32Array(count);
    const ends = new Uint32Array(count);
    for (let index = 0, start = 0; index < count; start = ends[index++]! + 1) {
      starts[index] = start;
      ends[index] = bytes.indexOf(LINE_FEED, start);
    }
    const line = this.#origin.line + this.#first;
    const offset = this.#origin.offsets.offsetOf(line);
    this.#origin.offsets.set(line + count, offset + bytes.length);
    return {
      bytes: new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length),
      starts,
      ends,
      count,
      offset,
      line,
    };
  }

  /** Encodes a value if that can fail. Returns a limit for the part of its size that varies. */
  #prepare(at: number, row: number): number {
    const column = this.#layout.columns[at]!;
    const value = this.#rows.value(at, row);
    if (column.kind === "other") {
      const json = column.encode(value);
      this.#texts[at]!.push(json);
      return MAX_UTF8_BYTES * json.length;
    }
    const hasLength = typeof value === "string" || value instanceof Uint8Array;
    return hasLength ? MAX_ESCAPED_BYTES * value.length : 0;
  }

  #json(at: number, index: number): string {
    const { kind, encode } = this.#layout.columns[at]!;
    return kind === "other"
      ? this.#texts[at]![index]!
      : encode(this.#rows.value(at, this.#first + index));
  }

  /** Returns a record whose only field is one value, with an empty name. */
  #cell(at: number, index: number): JsonRecord {
    return new JsonRecord(`{"":${this.#json(at, index)}}`);
  }

  #parseNumber(at: number, index: number, largeIntegers?: LargeIntegers): number | undefined {
    const cell = this.#cell(at, index);
    const value = cell.value("");
    if (largeIntegers === "round" && Number.isFinite(value)) return value as number;
    return unlessInvalid(() => cell.number("", toNumber));
  }

  #parseValue(at: number, index: number, largeIntegers?: LargeIntegers): unknown {
    const json = this.#json(at, index);
    const { kind, isQuoted } = this.#layout.columns[at]!;
    if (isQuoted) return json.slice(1, -1);
    const value = this.#rows.value(at, this.#first + index);
    if (kind === "scalar" && typeof value === "bigint") {
      return largeInteger(value, json, largeIntegers);
    }
    return unlessInvalid(() => parseJson(json, largeIntegers));
  }
}

/** Same as `parseJson` for the digits of an integer beyond 2^53. Undefined if that throws. */
function largeInteger(value: bigint, digits: string, mode: LargeIntegers = "reject"): unknown {
  if (mode === "bigint") return value;
  if (mode === "text") return digits;
  return mode === "reject" && wouldBeRounded(digits) ? undefined : Number(value);
}

function longest(values: ArrayLike<unknown>): number {
  let length = 0;
  for (let at = 0; at < values.length; at++) {
    length = Math.max(length, (values[at] as { readonly length?: number } | null)?.length ?? 0);
  }
  return length;
}

function unlessInvalid<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}
