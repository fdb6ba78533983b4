import { messageOf } from "@quorate/runtime/options/internal";
import { columnIndex } from "./column-names.ts";
import { type CsvSyntax, Flag } from "./columns/scanner.ts";
import { csvSyntaxOf } from "./columns/text-columns.ts";
import { VectorRows } from "./columns/vector-rows.ts";
import { csvSplitter } from "./csv.ts";
import type { CsvHead, CsvOptions } from "./csv-head.ts";
import { type Fields, type FieldSpec, parseFields, type RowOf } from "./fields.ts";
import { type JsonOptions, type LargeIntegers, parseJson } from "./json/parse-json.ts";
import { type NumberFormat, numberReaderOf } from "./number.ts";
import { isInputError, RecordsError } from "./records-error.ts";
import type { Ranges } from "./text.ts";

interface Column extends FieldSpec {
  readonly index: number;
}

/** Converts CSV records to objects whose keys are the column names. */
export class CsvRows<F extends Fields = Record<string, "text">> {
  readonly #split: (record: string) => string[];
  readonly #width: number;
  readonly #selected: readonly Column[];
  readonly #toNumber: (text: string) => number;
  readonly #largeIntegers: LargeIntegers | undefined;
  readonly #syntax: CsvSyntax | undefined;
  readonly #rows: VectorRows;

  /** @throws {RecordsError} `invalid-input` if a field has no column. */
  constructor(
    { delimiter, columns = [] }: CsvHead,
    fields: F | undefined,
    options: NumberFormat & JsonOptions & CsvOptions,
  ) {
    this.#split = csvSplitter(delimiter, options.quoting, options.escape);
    this.#width = columns.length;
    this.#toNumber = numberReaderOf(options, delimiter);
    this.#largeIntegers = options.largeIntegers;
    // An empty file has no columns, and no records that could lack a field.
    this.#selected =
      fields && columns.length > 0
        ? parseFields(fields).map((field) => ({
            ...field,
            index: columnIndex(columns, field.name),
          }))
        : columns.map((name, index) => ({ name, type: "text", isOptional: false, index }));
    this.#syntax = csvSyntaxOf({ delimiter, columns }, options.quoting, options);
    this.#rows = new VectorRows(
      // A blank text is undefined if it is optional, which a vector cannot express.
      this.#selected.map(({ name, type, isOptional }) => ({
        name,
        type: isOptional && type === "text" ? "text?" : type,
      })),
      (texts, at, index) => this.#convert(texts.string(at, index)!, this.#selected[at]!),
    );
  }

  /** Selects the batch that `scannedRow` reads from. */
  use(batch: Ranges): void {
    if (this.#syntax) this.#rows.use(batch, this.#syntax);
  }

  /** Same as `row`, or undefined if the record needs that. */
  scannedRow(index: number): RowOf<F> | undefined {
    return this.#syntax && (this.#rows.row(index, Flag.REGULAR) as RowOf<F> | undefined);
  }

  /** @throws {RecordsError} `invalid-record`, with the column and its value. */
  row(record: string): RowOf<F> {
    const values = this.#split(record);
    checkRowWidth(values, this.#width);
    return this.#rows.parsedRow((at) => {
      const column = this.#selected[at]!;
      return this.#convert(values[column.index]!, column);
    }) as RowOf<F>;
  }

  #convert(text: string, { name, type, isOptional }: Column): unknown {
    if (isOptional && text.trim() === "") return undefined;
    try {
      if (type === "number") return this.#toNumber(text);
      if (type === "json") return parseJson(text, this.#largeIntegers);
      if (type === "boolean") return parseBoolean(text);
      return text;
    } catch (error) {
      const code = isInputError(error) ? "invalid-input" : "invalid-record";
      throw new RecordsError(code, `column ${name}: ${messageOf(error)}`);
    }
  }
}

function parseBoolean(text: string): boolean {
  const normalized = text.trim().toLowerCase();
  if (normalized !== "true" && normalized !== "false") {
    throw new RecordsError("invalid-record", `${JSON.stringify(text)} is neither true nor false`);
  }
  return normalized === "true";
}

/**
 * Checks that a row has one field per column. Extra fields are accepted if they are empty, because
 * spreadsheets write them.
 *
 * @throws {RecordsError} `invalid-record`
 */
export function checkRowWidth(fields: readonly string[], columns: number): void {
  if (fields.length === columns || (fields.length > columns && !isWider(fields, columns))) return;
  const count = `${fields.length} ${fields.length === 1 ? "field" : "fields"}`;
  const message =
    `the row has ${count}, but the header has ${columns}; ` +
    "correct the row, or check delimiter and skipRows";
  throw new RecordsError("invalid-record", message);
}

/** Whether a row has a non-empty field after the last column. */
function isWider(fields: readonly string[], columns: number): boolean {
  return fields.length > columns && fields.some((field, at) => at >= columns && field !== "");
}
