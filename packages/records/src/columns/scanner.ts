import type { Ranges } from "../text.ts";
import { webAssembly } from "../web-assembly.ts";
import { SCANNER_CODE } from "./scanner-code.ts";

/** The rules by which the built-in parser splits a row and reads a plain number. */
export interface CsvSyntax {
  readonly delimiter: number;
  readonly hasQuoting: boolean;
  /** The byte of the decimal separator, or -1 to leave every fraction to the parser. */
  readonly decimal: number;
  readonly columns: readonly string[];
}

/** A field to locate. These tables must match `assembly/cells.ts`. */
export interface ScannedField {
  readonly name: string;
  /** The index in a CSV row, or -1. */
  readonly column: number;
  /** A combination of `Wants`. */
  readonly wants: number;
}

export const Wants = { NUMBER: 1, CODE: 2 } as const;
/** A kind from 0 is the code of a text in the dictionary. */
export const Kind = { TEXT: -1, JSON: -2, ABSENT: -3 } as const;
/** An exact record has the selected fields in their order, and no others. */
export const Flag = { IRREGULAR: 0, REGULAR: 1, EXACT: 2 } as const;
/** The size of a cell and its offsets, in 32-bit words. It starts with its number, or NaN. */
export const Cell = { WORDS: 6, KIND: 2, START: 3, END: 4 } as const;
const Field = { WORDS: 5, WANTS: 0, COLUMN: 1, NAME: 2, NAME_LENGTH: 3 } as const;

/** The limits of one scan. The parser reads whatever exceeds them. */
export const MAX_FIELDS: number = 1_024;
export const MAX_RECORDS: number = 1_024;
export const MAX_CELLS: number = 16_384;
const MAX_COLUMNS = 16_384;
const MAX_NAME_BYTES = 64 * 1_024;
const MAX_RECORD_BYTES = 1_024 * 1_024;
/** Records of this total size stay in the processor's cache while they are used. */
const WINDOW_BYTES = 64 * 1_024;
/** These must match `assembly/dictionary.ts`. */
const DICTIONARY_SLOTS = 2 ** 16;
export const MAX_CODES: number = DICTIONARY_SLOTS / 2;
const ENTRY_BYTES = 36;
/** The program reads and writes in blocks, which can end this far after a table. */
const PADDING_BYTES = 512;

const BUCKETS_AT = 16;
const FIELDS_AT = BUCKETS_AT + 4 * 512;
const NAMES_AT = FIELDS_AT + 4 * Field.WORDS * MAX_FIELDS;
const RANGES_AT = NAMES_AT + MAX_NAME_BYTES;
const FLAGS_AT = RANGES_AT + 8 * MAX_RECORDS;
const CELLS_AT = FLAGS_AT + MAX_RECORDS;
const BORDERS_AT = CELLS_AT + 4 * Cell.WORDS * MAX_CELLS;
const DICTIONARY_AT = BORDERS_AT + 4 * MAX_COLUMNS + PADDING_BYTES;
/** The address of the first scanned byte, to which the ranges of cells refer. */
export const DATA_AT: number = DICTIONARY_AT + 4 * DICTIONARY_SLOTS + ENTRY_BYTES * MAX_CODES;
const PAGES = Math.ceil((DATA_AT + MAX_RECORD_BYTES + PADDING_BYTES) / 65_536);

interface Program {
  useDictionary(at: number): void;
  dictionarySize(): number;
  useNames(fields: number, count: number, buckets: number): void;
  scanJson(ranges: number, count: number, cells: number, flags: number): void;
  scanCsv(...tablesAndSyntax: (number | boolean)[]): void;
}

/**
 * Scans a copy of consecutive records in WebAssembly memory of a fixed size. All readers of a
 * thread share it, so each takes what it needs before it returns.
 */
export class Scanner {
  static #shared: Scanner | undefined;
  readonly #program: Program;
  readonly #bytes: Buffer;
  readonly #words: Int32Array;
  /** The JSON fields whose names are registered, and their number at that time. */
  #named: readonly ScannedField[] | undefined;
  #namedCount = 0;
  /** The texts of the dictionary by code. The first reader that meets one creates it. */
  readonly texts: (string | undefined)[] = Array<undefined>(MAX_CODES).fill(undefined);
  /** The results of the last scan: each record's `Flag`, and its cells. */
  readonly flags: Uint8Array;
  readonly cells: Int32Array;

  /** Undefined in a process without WebAssembly. */
  static shared(): Scanner | undefined {
    return webAssembly && (Scanner.#shared ??= new Scanner());
  }

  constructor() {
    const memory = new webAssembly.Memory({ initial: PAGES, maximum: PAGES });
    const module = new webAssembly.Module(Buffer.from(SCANNER_CODE, "base64"));
    this.#program = new webAssembly.Instance(module, { env: { memory } }).exports as Program;
    this.#program.useDictionary(DICTIONARY_AT);
    this.#bytes = Buffer.from(memory.buffer);
    this.#words = new Int32Array(memory.buffer);
    this.flags = new Uint8Array(memory.buffer, FLAGS_AT, MAX_RECORDS);
    this.cells = new Int32Array(memory.buffer, CELLS_AT, Cell.WORDS * MAX_CELLS);
  }

  /** Selects up to `limit` records from `first`. Returns their number, or 0 if it is too large. */
  select({ starts, ends, count }: Ranges, first: number, limit: number): number {
    const origin = starts[first]!;
    const last = Math.min(count, first + limit);
    const words = this.#words;
    let index = first;
    // An input that users write may return its ranges in any order.
    for (let end = origin; index < last && starts[index]! >= end; index++) {
      end = ends[index]!;
      if (end - origin > (index === first ? MAX_RECORD_BYTES : WINDOW_BYTES)) break;
      const range = RANGES_AT / 4 + 2 * (index - first);
      words[range] = DATA_AT + starts[index]! - origin;
      words[range + 1] = DATA_AT + end - origin;
    }
    return index - first;
  }

  /**
   * Scans the `count` selected records, whose bytes are `data`. Returns false past a limit.
   *
   * @param fields The caller may append to this list between scans, but not change its names.
   * @param csv Undefined for JSON.
   */
  scan(
    data: Uint8Array,
    count: number,
    fields: readonly ScannedField[],
    csv: CsvSyntax | undefined,
  ): boolean {
    if (fields.length > MAX_FIELDS) return false;
    if (csv ? csv.columns.length > MAX_COLUMNS : !this.#useNames(fields)) return false;
    if (this.#program.dictionarySize() === MAX_CODES) {
      this.#program.useDictionary(DICTIONARY_AT);
      this.texts.fill(undefined);
    }
    for (let index = 0, at = FIELDS_AT / 4; index < fields.length; index++, at += Field.WORDS) {
      this.#words[at + Field.WANTS] = fields[index]!.wants;
      this.#words[at + Field.COLUMN] = fields[index]!.column;
    }
    this.#bytes.set(data, DATA_AT);
    // A zero byte stops the scan of a truncated last record.
    this.#bytes[DATA_AT + data.length] = 0;
    if (csv) {
      const { columns, delimiter, hasQuoting, decimal } = csv;
      const tables = [RANGES_AT, count, FIELDS_AT, fields.length, CELLS_AT, FLAGS_AT, BORDERS_AT];
      this.#program.scanCsv(...tables, columns.length, delimiter, hasQuoting, decimal);
    } else {
      this.#program.scanJson(RANGES_AT, count, CELLS_AT, FLAGS_AT);
    }
    return true;
  }

  #useNames(fields: readonly ScannedField[]): boolean {
    if (fields === this.#named && fields.length === this.#namedCount) return true;
    this.#named = undefined;
    let address = NAMES_AT;
    for (const [index, { name }] of fields.entries()) {
      if (!name.isWellFormed() || address + Buffer.byteLength(name) > RANGES_AT) return false;
      const field = FIELDS_AT / 4 + index * Field.WORDS;
      const length = this.#bytes.write(name, address);
      this.#words[field + Field.NAME] = address;
      this.#words[field + Field.NAME_LENGTH] = length;
      address += length;
    }
    this.#program.useNames(FIELDS_AT, fields.length, BUCKETS_AT);
    this.#named = fields;
    this.#namedCount = fields.length;
    return true;
  }
}
