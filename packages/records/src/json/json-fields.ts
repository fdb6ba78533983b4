import type { OptionRules } from "@quorate/runtime/options/internal";
import { type Fields, type FieldType, parseFields, type RowOf } from "../fields.ts";
import { NUMBER_FORMAT_RULES, type NumberFormat, numberReaderOf } from "../number.ts";
import { validate } from "../records-error.ts";
import { type Ranges, RecordTexts } from "../text.ts";
import { JsonRecord, missingField, numberField, wrongType } from "./json-record.ts";
import { Found, JsonScanner } from "./json-scanner.ts";
import {
  JSON_OPTION_RULES,
  type JsonOptions,
  type LargeIntegers,
  parseJson,
} from "./parse-json.ts";

const RULES: OptionRules<NumberFormat & JsonOptions> = {
  ...NUMBER_FORMAT_RULES,
  ...JSON_OPTION_RULES,
};

const EMPTY_BATCH: Ranges = {
  bytes: new Uint8Array(),
  starts: new Uint32Array(),
  ends: new Uint32Array(),
  count: 0,
};

/**
 * Reads selected fields of JSON objects. This is faster than `JSON.parse`, because the other fields
 * are only validated. A number read as text keeps its digits, a string read as a number is
 * converted, and an integer is never rounded silently.
 */
export class JsonFields<F extends Fields> {
  readonly #names: readonly string[];
  readonly #types: readonly FieldType[];
  readonly #isOptional: readonly boolean[];
  /** Copied for each row, so that all rows have the same shape. */
  readonly #template: Readonly<Record<string, undefined>>;
  readonly #scanner: JsonScanner;
  readonly #texts = new RecordTexts();
  readonly #toNumber: (text: string) => number;
  readonly #largeIntegers: LargeIntegers | undefined;
  /** The previous string of each field. Short strings often repeat, and are then reused. */
  readonly #previous: string[];
  readonly #single = { starts: new Uint32Array(1), ends: new Uint32Array(1) };
  #batch: Ranges = EMPTY_BATCH;

  /** @throws {RecordsError} `invalid-option` */
  constructor(fields: F, options?: NumberFormat & JsonOptions) {
    const checked = validate.options("JsonFields", options, RULES);
    const specs = parseFields(fields);
    this.#names = specs.map(({ name }) => name);
    this.#types = specs.map(({ type }) => type);
    this.#isOptional = specs.map(({ isOptional }) => isOptional);
    this.#template = Object.fromEntries(this.#names.map((name) => [name, undefined]));
    this.#previous = this.#names.map(() => "");
    this.#scanner = new JsonScanner(this.#names);
    this.#toNumber = numberReaderOf(checked);
    this.#largeIntegers = checked.largeIntegers;
  }

  /** Selects the batch that `row` reads from. */
  use(batch: Ranges): void {
    this.#batch = batch;
    this.#texts.use(batch);
    this.#scanner.load(batch);
  }

  /** @throws {RecordsError} `invalid-record`, with the field and its value. */
  row(index: number): RowOf<F> {
    const { starts, ends } = this.#batch;
    const isUtf8 = this.#texts.encoding !== "other";
    if (!isUtf8 || !this.#scanner.scan(starts[index]!, ends[index]!)) {
      return this.#parseRow(this.#texts.text(starts[index]!, ends[index]!));
    }
    const { found, values, bytes } = this.#scanner;
    const row: Record<string, unknown> = { ...this.#template };
    const names = this.#names;
    try {
      for (let field = 0, at = 0; field < names.length; field++, at += JsonScanner.STEP) {
        const kind = found[at]!;
        const type = this.#types[field]!;
        if (kind === Found.NUMBER && type === "number") {
          const value = values[at >> 1]!;
          // V8 stores a small integer without an allocation, and looks it up faster as a key.
          const integer = value | 0;
          row[names[field]!] = integer === value ? integer : value;
        } else if (kind === Found.TEXT && type === "text") {
          const text = this.#texts.decoded(bytes, found[at + 1]!, found[at + 2]!);
          row[names[field]!] = this.#previous[field] = text;
        } else if (kind === Found.SAME_TEXT && type === "text") {
          row[names[field]!] = this.#previous[field];
        } else {
          row[names[field]!] = this.#convertFound(field, at);
        }
      }
    } catch (error) {
      // The scanner has seen the strings of the remaining fields, but `#previous` has not.
      this.#scanner.resetPreviousTexts();
      throw error;
    }
    return row as RowOf<F>;
  }

  /**
   * Reads a single JSON object, such as a queue message.
   *
   * @throws {RecordsError} `invalid-record`
   */
  parse(bytes: Uint8Array): RowOf<F> {
    const { starts, ends } = this.#single;
    ends[0] = bytes.length;
    this.use({ bytes, starts, ends, count: 1 });
    return this.row(0);
  }

  /** Converts a scanned value that does not already have the field's type. */
  #convertFound(field: number, at: number): unknown {
    const { found, bytes } = this.#scanner;
    const kind = found[at]!;
    if (kind === Found.ABSENT) return this.#convert(field, undefined, () => "");
    const text = this.#texts.decoded(bytes, found[at + 1]!, found[at + 2]!);
    if (kind === Found.TEXT || kind === Found.SAME_TEXT) {
      return this.#convert(field, text, () => JSON.stringify(text));
    }
    return this.#convert(field, JSON.parse(text), () => text);
  }

  /** The slow path, for records that the scanner does not handle. */
  #parseRow(text: string): RowOf<F> {
    const record = new JsonRecord(text);
    const row: Record<string, unknown> = { ...this.#template };
    for (const [field, name] of this.#names.entries()) {
      row[name] = this.#convert(field, record.value(name), () => record.source(name));
    }
    return row as RowOf<F>;
  }

  /** @param source Returns the value as it is written in the record. */
  #convert(field: number, value: unknown, source: () => string): unknown {
    const name = this.#names[field]!;
    const type = this.#types[field]!;
    if (value === undefined || (value === null && type !== "json")) {
      if (this.#isOptional[field]) return undefined;
      throw missingField(name, value);
    }
    switch (type) {
      case "json":
        if (typeof value === "string" || typeof value === "boolean") return value;
        return parseJson(source(), this.#largeIntegers);
      case "number":
        if (typeof value === "number" && this.#largeIntegers === "round") return value;
        return numberField(name, value, source, this.#toNumber);
      case "text":
        if (typeof value === "object") throw wrongType(name, source(), "text");
        return typeof value === "string" ? value : source();
      case "boolean":
        if (typeof value !== "boolean") throw wrongType(name, source(), "a boolean");
        return value;
    }
  }
}
