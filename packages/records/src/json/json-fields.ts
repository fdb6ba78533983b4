import type { OptionRules } from "@quorate/runtime/options/internal";
import { Flag } from "../columns/scanner.ts";
import type { TextColumns } from "../columns/text-columns.ts";
import { VectorRows } from "../columns/vector-rows.ts";
import { type Fields, type FieldSpec, parseFields, type RowOf } from "../fields.ts";
import { NUMBER_FORMAT_RULES, type NumberFormat, numberReaderOf } from "../number.ts";
import { validate } from "../records-error.ts";
import { type Ranges, RecordTexts } from "../text.ts";
import { JsonRecord, missingField, numberField, wrongType } from "./json-record.ts";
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
  readonly #specs: readonly FieldSpec[];
  readonly #rows: VectorRows;
  readonly #texts = new RecordTexts();
  readonly #toNumber: (text: string) => number;
  readonly #largeIntegers: LargeIntegers | undefined;
  readonly #single = { starts: new Uint32Array(1), ends: new Uint32Array(1) };
  #batch: Ranges = EMPTY_BATCH;

  /** @throws {RecordsError} `invalid-option` */
  constructor(fields: F, options?: NumberFormat & JsonOptions) {
    const checked = validate.options("JsonFields", options, RULES);
    this.#specs = parseFields(fields);
    this.#rows = new VectorRows(this.#specs, (columns, field, index) =>
      this.#otherValue(columns, field, index),
    );
    this.#toNumber = numberReaderOf(checked);
    this.#largeIntegers = checked.largeIntegers;
  }

  /** Selects the batch that `row` reads from. */
  use(batch: Ranges): void {
    this.#batch = batch;
    this.#texts.use(batch);
    this.#rows.use(batch);
  }

  /** @throws {RecordsError} `invalid-record`, with the field and its value. */
  row(index: number): RowOf<F> {
    return (this.#rows.row(index, Flag.REGULAR) ?? this.#parseRow(index)) as RowOf<F>;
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
  #otherValue(columns: TextColumns, field: number, index: number): unknown {
    const text = columns.string(field, index);
    if (text !== undefined) return this.#convert(field, text, () => JSON.stringify(text));
    const source = columns.source(field, index);
    return this.#convert(field, source && JSON.parse(source), () => source!);
  }

  /** The slow path, for records that the scanner does not handle. */
  #parseRow(index: number): object {
    const { starts, ends } = this.#batch;
    const record = new JsonRecord(this.#texts.text(starts[index]!, ends[index]!));
    return this.#rows.parsedRow((field) => {
      const { name } = this.#specs[field]!;
      return this.#convert(field, record.value(name), () => record.source(name));
    });
  }

  /** @param source Returns the value as it is written in the record. */
  #convert(field: number, value: unknown, source: () => string): unknown {
    const { name, type, isOptional } = this.#specs[field]!;
    if (value === undefined || (value === null && type !== "json")) {
      if (isOptional) return undefined;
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
