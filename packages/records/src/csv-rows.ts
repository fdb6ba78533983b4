import { csvFields } from "./csv.ts";
import { columnIndex, type CsvHead } from "./csv-head.ts";
import type { Fields, FieldType, RowOf } from "./json/json-fields.ts";
import { type NumberFormat, numberReader } from "./number.ts";
import { RecordsError } from "./records-error.ts";

/** Makes objects of the records of a CSV file with a header, by the names of its columns. */
export class CsvRows<F extends Fields = Record<string, "text">> {
  readonly #delimiter: string;
  readonly #columns: readonly string[];
  readonly #wanted: readonly Wanted[];
  readonly #toNumber: (text: string) => number;

  /** @throws {RecordsError} `invalid-input` when a wanted field has no column. */
  constructor({ delimiter, columns = [] }: CsvHead, fields?: F, numbers?: NumberFormat) {
    this.#delimiter = delimiter;
    this.#columns = columns;
    this.#toNumber = numberReader(numbers);
    this.#wanted = fields
      ? Object.entries(fields).map(([name, type]) => ({
          ...{ name, index: columnIndex(columns, name) },
          ...{ type: type.replace("?", "") as FieldType, isOptional: type.endsWith("?") },
        }))
      : columns.map((name, index) => ({ name, index, type: "text", isOptional: false }));
  }

  /** @throws {RecordsError} `invalid-record`, which names the column and its value. */
  row(record: string): RowOf<F> {
    const values = csvFields(record, this.#delimiter);
    const { length } = this.#columns;
    if (values.length < length || isWider(values, length)) {
      const message = `${values.length} fields, where the header has ${length}`;
      throw new RecordsError("invalid-record", message);
    }
    const row: Record<string, unknown> = {};
    for (const wanted of this.#wanted)
      row[wanted.name] = this.#value(values[wanted.index]!, wanted);
    return row as RowOf<F>;
  }

  #value(text: string, { name, type, isOptional }: Wanted): unknown {
    if (isOptional && text.trim() === "") return undefined;
    try {
      if (type === "number") return this.#toNumber(text);
      if (type === "json") return JSON.parse(text);
      if (type === "boolean") return booleanOf(text);
      return text;
    } catch (error) {
      throw new RecordsError("invalid-record", `column ${name}: ${(error as Error).message}`);
    }
  }
}

interface Wanted {
  readonly name: string;
  readonly index: number;
  readonly type: FieldType;
  readonly isOptional: boolean;
}

function booleanOf(text: string): boolean {
  const plain = text.trim().toLowerCase();
  if (plain !== "true" && plain !== "false") {
    throw new RecordsError("invalid-record", `${JSON.stringify(text)} is neither true nor false`);
  }
  return plain === "true";
}

/**
 * Whether a row has more than its columns hold: a spreadsheet writes empty cells behind the last one.
 *
 * @internal
 */
export function isWider(fields: readonly string[], columns: number): boolean {
  return fields.length > columns && fields.some((field, at) => at >= columns && field !== "");
}
