import { columnIndex } from "../column-names.ts";
import { isDecimalUnknown, type NumberFormat } from "../number.ts";
import { decoded, type Encoding, encodingOf, type Ranges } from "../text.ts";
import { Cell, type CsvSyntax, DATA_AT, Flag, Kind, MAX_CODES, Scanner, Wants } from "./scanner.ts";
import type { ColumnSource, Vector } from "./vector.ts";

/** From this length, V8 represents a substring as a view, which would retain the whole window. */
const MIN_VIEW_LENGTH = 13;
const QUOTE = 0x22;

interface Field {
  readonly name: string;
  column: number;
  wants: number;
  /** The values that were looked up in the dictionary, and those of them that were new. */
  lookups: number;
  additions: number;
}

/** Returns undefined for a dialect that only the parser can split. */
export function csvSyntaxOf(
  {
    delimiter,
    columns,
  }: { readonly delimiter?: string | undefined; readonly columns?: readonly string[] | undefined },
  quoting: boolean | undefined,
  numbers: NumberFormat | undefined,
): CsvSyntax | undefined {
  if (!columns?.length || delimiter === undefined || Buffer.byteLength(delimiter) !== 1)
    return undefined;
  const decimal = isDecimalUnknown(numbers, delimiter)
    ? -1
    : (numbers?.decimal ?? ".").charCodeAt(0);
  return { delimiter: delimiter.charCodeAt(0), hasQuoting: quoting !== false, decimal, columns };
}

/** The fields of CSV or JSON records, for one reader's list of vectors. */
export class TextColumns implements ColumnSource {
  readonly #fields: Field[] = [];
  #batch!: Ranges;
  #csv: CsvSyntax | undefined;
  #toNumber: ((text: string) => number) | undefined;
  /** The window's first record, its bytes, and those as a string if that has been useful. */
  #first = 0;
  #data: Uint8Array = new Uint8Array();
  #encoding: Encoding = "ascii";
  #text: string | undefined;
  /** A copy of the scanner's results for the window. */
  #flags = new Uint8Array();
  #cells = new Int32Array();
  #numbers = new Float64Array();

  /**
   * @param csv Undefined for JSON.
   * @param toNumber Reads a text for `otherNumber`.
   */
  use(batch: Ranges, csv?: CsvSyntax, toNumber?: (text: string) => number): this {
    const hasOtherColumns = csv?.columns !== this.#csv?.columns;
    this.#batch = batch;
    this.#csv = csv;
    this.#toNumber = toNumber;
    if (hasOtherColumns)
      for (const field of this.#fields) field.column = this.#columnOf(field.name);
    return this;
  }

  decode(vectors: readonly Vector[], first: number, limit: number): number {
    this.#updateFields(vectors);
    const scanner = Scanner.shared();
    const selected = scanner?.select(this.#batch, first, limit) ?? 0;
    const count = Math.max(1, selected);
    const { bytes, starts, ends } = this.#batch;
    this.#first = first;
    this.#data = bytes.subarray(starts[first], ends[first + count - 1]);
    this.#text = undefined;
    this.#encoding = encodingOf(this.#data);
    const isScanned =
      selected > 0 &&
      this.#encoding !== "other" &&
      scanner!.scan(this.#data, count, this.#fields, this.#csv);
    this.#takeResults(isScanned ? scanner : undefined, count);
    for (const vector of vectors) {
      vector.reserve(count);
      if (vector.wantsNumbers) this.#fillNumbers(vector, count);
      if (vector.wantsTexts) this.#fillTexts(vector, count, scanner?.texts);
    }
    return count;
  }

  /** Returns the `Flag` of a record of the window. */
  flag(index: number): number {
    return this.#flags[index - this.#first]!;
  }

  /** Returns a CSV field, or a JSON string without escapes. */
  string(position: number, index: number): string | undefined {
    const cell = this.#cellOf(position, index);
    return this.#cells[cell + Cell.KIND]! >= Kind.TEXT ? this.#slice(cell) : undefined;
  }

  /** Returns any other JSON value as it is written. */
  source(position: number, index: number): string | undefined {
    const cell = this.#cellOf(position, index);
    return this.#cells[cell + Cell.KIND] === Kind.JSON ? this.#slice(cell) : undefined;
  }

  /** Agrees with `JsonRecord.text`. */
  otherText({ position }: Vector, index: number): string | undefined {
    const cell = this.#cellOf(position, index);
    const kind = this.#cells[cell + Cell.KIND]!;
    if (kind !== Kind.JSON) return kind === Kind.ABSENT ? undefined : this.#slice(cell);
    const number = this.#numbers[cell / 2]!;
    if (!Number.isNaN(number)) return String(number);
    const source = this.#slice(cell);
    if (source.charCodeAt(0) === QUOTE) return JSON.parse(source) as string;
    return source === "true" || source === "false" ? source : undefined;
  }

  /** Agrees with `JsonRecord.number`. */
  otherNumber({ position }: Vector, index: number): number | undefined {
    const source = this.source(position, index);
    // `Number` returns NaN for the text of every other JSON value.
    if (source !== undefined)
      return Math.abs(Number(source)) <= Number.MAX_SAFE_INTEGER ? Number(source) : undefined;
    const text = this.string(position, index);
    try {
      return text === undefined ? undefined : this.#toNumber?.(text);
    } catch {
      return undefined; // The parser's path reports it.
    }
  }

  #updateFields(vectors: readonly Vector[]): void {
    for (const { name, position, wantsNumbers, wantsTexts } of vectors) {
      const field = (this.#fields[position] ??= {
        name,
        column: this.#columnOf(name),
        wants: 0,
        lookups: 0,
        additions: 0,
      });
      // A field such as an ID would only displace the strings that repeat.
      const isUnique = 2 * field.additions > Math.max(MAX_CODES, field.lookups);
      field.wants = (wantsNumbers ? Wants.NUMBER : 0) | (wantsTexts && !isUnique ? Wants.CODE : 0);
    }
  }

  #columnOf(name: string): number {
    try {
      return this.#csv ? columnIndex(this.#csv.columns, name) : -1;
    } catch {
      return -1; // The parser's path reports it, with the record's place.
    }
  }

  /** Without a scanner, all records of the window are irregular. */
  #takeResults(scanner: Scanner | undefined, count: number): void {
    const words = Cell.WORDS * count * this.#fields.length;
    if (this.#flags.length < count) this.#flags = new Uint8Array(2 * count);
    if (this.#cells.length < words) {
      this.#numbers = new Float64Array(words);
      this.#cells = new Int32Array(this.#numbers.buffer);
    }
    const flags = this.#flags;
    const cells = this.#cells;
    for (let at = 0; at < count; at++) flags[at] = scanner ? scanner.flags[at]! : Flag.IRREGULAR;
    if (scanner) return cells.set(scanner.cells.subarray(0, words));
    for (let cell = 0; cell < words; cell += Cell.WORDS) {
      this.#numbers[cell / 2] = NaN;
      cells[cell + Cell.KIND] = Kind.ABSENT;
    }
  }

  #fillNumbers({ position, numbers }: Vector, count: number): void {
    const cells = this.#numbers;
    const step = (Cell.WORDS / 2) * this.#fields.length;
    for (let at = 0, cell = (Cell.WORDS / 2) * position; at < count; at++, cell += step)
      numbers[at] = cells[cell]!;
  }

  #fillTexts({ position, texts }: Vector, count: number, known: (string | undefined)[] = []): void {
    const cells = this.#cells;
    const field = this.#fields[position]!;
    const step = Cell.WORDS * this.#fields.length;
    for (let at = 0, cell = Cell.WORDS * position; at < count; at++, cell += step) {
      const code = cells[cell + Cell.KIND]!;
      if (code >= 0 && known[code] === undefined) {
        known[code] = this.#slice(cell);
        field.additions++;
      }
      texts[at] = code >= 0 ? known[code] : undefined;
    }
    if (field.wants & Wants.CODE) field.lookups += count;
  }

  #cellOf(position: number, index: number): number {
    return Cell.WORDS * ((index - this.#first) * this.#fields.length + position);
  }

  /** V8 copies a short substring, which is several times faster than a call to a decoder. */
  #slice(cell: number): string {
    const start = this.#cells[cell + Cell.START]! - DATA_AT;
    const end = this.#cells[cell + Cell.END]! - DATA_AT;
    const data = this.#data;
    if (end - start >= MIN_VIEW_LENGTH || this.#encoding !== "ascii")
      return decoded(data, this.#encoding, start, end);
    return (this.#text ??= decoded(data, "ascii", 0, data.length)).slice(start, end);
  }
}
