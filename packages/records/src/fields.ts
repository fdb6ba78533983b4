import { is } from "@quorate/runtime/options/internal";
import { validate } from "./records-error.ts";

/**
 * The type that a field is converted to.
 *
 * `"text"` is a CSV field unchanged, or a JSON string, number or boolean as it is written.
 * `"number"` follows `decimal` and `thousands`, and also accepts a JSON string that contains a
 * number. `"boolean"` is `true` or `false`, in any letter case in CSV. `"json"` is any JSON value,
 * including `null`; a CSV field is parsed as JSON.
 */
export type FieldType = "text" | "number" | "boolean" | "json";

/**
 * The fields to read, with their types. A `?` makes a field optional: it is then `undefined` if it
 * is missing or null in JSON, or empty in CSV.
 */
export type Fields = Readonly<Record<string, FieldType | `${FieldType}?`>>;

interface TypeOf {
  text: string;
  number: number;
  boolean: boolean;
  json: unknown;
}

/** The object that a record is converted to. */
export type RowOf<F extends Fields> = {
  readonly [Name in keyof F]: F[Name] extends `${infer T extends FieldType}?`
    ? TypeOf[T] | undefined
    : TypeOf[F[Name] & FieldType];
};

export interface FieldSpec {
  readonly name: string;
  readonly type: FieldType;
  readonly isOptional: boolean;
}

const TYPES = ["text", "number", "boolean", "json"];
const FIELD_TYPE = is.oneOf(...TYPES, ...TYPES.map((type) => `${type}?`));

/** @throws {RecordsError} `invalid-option` */
export function checkFields(fields: Fields): void {
  validate.argument("fields", fields, {
    expected: 'an object such as { id: "text", total: "number" }',
    accepts: (value) => typeof value === "object" && value !== null && !Array.isArray(value),
  });
  for (const [name, type] of Object.entries(fields)) {
    validate.argument(`fields.${name}`, type, FIELD_TYPE);
  }
}

/** @throws {RecordsError} `invalid-option` */
export function parseFields(fields: Fields): FieldSpec[] {
  checkFields(fields);
  return Object.entries(fields).map(([name, type]) => ({
    name,
    type: type.replace("?", "") as FieldType,
    isOptional: type.endsWith("?"),
  }));
}
