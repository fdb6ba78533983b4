/** Converts Parquet values to JSON text without losing digits. */
import type { SchemaElement, SchemaTree } from "hyparquet";
import { RecordsError } from "../records-error.ts";
import { annotationOf, collectionOf, isPropertyName, TEXTS } from "./collections.ts";
import { decodeUtf8 } from "./convert-values.ts";

/** Returns the JSON text of a value that hyparquet has decoded. */
export type JsonEncoder = (value: unknown) => string;

/** Any decimal with at most this many digits survives the conversion to a number and back. */
export const MAX_EXACT_DIGITS = 15;

/**
 * Returns the encoder for a column, which may be nested.
 *
 * @throws {RecordsError} `invalid-input` for a type that is not supported.
 */
export function jsonEncoder(column: SchemaTree, binaryAsString: boolean): JsonEncoder {
  const encode = valueEncoder(column, binaryAsString);
  return column.element.repetition_type === "REPEATED" ? listEncoder(encode) : encode;
}

/** Encodes one occurrence of a field, whether or not the field is repeated. */
function valueEncoder(node: SchemaTree, binaryAsString: boolean): JsonEncoder {
  const annotation = annotationOf(node.element);
  if (["INTERVAL", "BSON", "VARIANT"].includes(annotation)) throw unsupported(node, annotation);
  if (node.children.length === 0) return orNull(leafEncoder(node.element, binaryAsString));
  const collection = collectionOf(node);
  if (collection) {
    const { kind, group, item } = collection;
    if (kind === "map") return mapEncoder(group, binaryAsString);
    return listEncoder(
      item ? jsonEncoder(item, binaryAsString) : valueEncoder(group, binaryAsString),
    );
  }
  const fields = node.children.map((child) => ({
    name: child.element.name,
    encode: jsonEncoder(child, binaryAsString),
  }));
  return orNull((struct: Record<string, unknown>) =>
    formatObject(fields.map(({ name, encode }) => [name, encode(struct[name])])),
  );
}

function listEncoder(encodeItem: JsonEncoder): JsonEncoder {
  return orNull((items: ArrayLike<unknown>) => `[${Array.from(items, encodeItem).join(",")}]`);
}

function mapEncoder(pair: SchemaTree, binaryAsString: boolean): JsonEncoder {
  const [key, value] = pair.children as [SchemaTree, SchemaTree];
  if (!isPropertyName(key)) throw unsupported(pair, "MAP with binary, decimal or nested keys");
  const encode = jsonEncoder(value, binaryAsString);
  return orNull((map: object) =>
    formatObject(Object.entries(map).map(([name, item]) => [name, encode(item)])),
  );
}

/**
 * Whether a decimal column is written as JSON strings, because parsing its values as numbers could
 * round them. A column without a fraction is not quoted: the reader's `largeIntegers` option
 * decides how its large values are parsed.
 */
export function isQuotedDecimal({ scale = 0, precision = 0 }: SchemaElement): boolean {
  return scale > 0 && precision > MAX_EXACT_DIGITS;
}

/**
 * Classifies a column by the values that hyparquet decodes. A scalar is a string, number, bigint or
 * boolean, and a decimal is its unscaled integer. Nested, repeated and binary values are "other".
 */
export function kindOf({ element, children }: SchemaTree): "scalar" | "decimal" | "other" {
  if (children.length > 0 || element.repetition_type === "REPEATED") return "other";
  const annotation = annotationOf(element);
  if (annotation === "DECIMAL") return "decimal";
  return element.type?.endsWith("BYTE_ARRAY") && !TEXTS.includes(annotation) ? "other" : "scalar";
}

function leafEncoder(element: SchemaElement, binaryAsString: boolean): (value: never) => string {
  const annotation = annotationOf(element);
  if (annotation === "DECIMAL") {
    const { scale = 0 } = element;
    const quote = isQuotedDecimal(element) ? '"' : "";
    return (value: number | bigint | Uint8Array) => quote + formatDecimal(value, scale) + quote;
  }
  if (annotation === "JSON") return formatEmbeddedJson;
  const isText = binaryAsString || annotation === "ENUM";
  return (value: string | number | bigint | boolean | Uint8Array) => {
    if (typeof value === "string") return JSON.stringify(value);
    if (typeof value === "number") return formatNumber(value);
    if (typeof value !== "object") return String(value);
    return JSON.stringify(isText ? decodeUtf8(value) : Buffer.from(value).toString("base64"));
  };
}

function orNull(encode: (value: never) => string): JsonEncoder {
  return (value) => (value === null || value === undefined ? "null" : encode(value as never));
}

function formatObject(members: readonly (readonly [name: string, json: string])[]): string {
  return `{${members.map(([name, json]) => `${JSON.stringify(name)}:${json}`).join(",")}}`;
}

function formatNumber(value: number): string {
  if (!Number.isFinite(value)) return `"${value}"`;
  // Without an exponent, a large float would look like an integer that has lost digits.
  return Math.abs(value) > Number.MAX_SAFE_INTEGER ? value.toExponential() : String(value);
}

function formatDecimal(stored: number | bigint | Uint8Array, scale: number): string {
  const unscaled = String(typeof stored === "object" ? integerOf(stored) : stored);
  if (scale === 0) return unscaled;
  const sign = unscaled.startsWith("-") ? "-" : "";
  const digits = unscaled.slice(sign.length).padStart(scale + 1, "0");
  return `${sign}${digits.slice(0, -scale)}.${digits.slice(-scale)}`;
}

function integerOf(bytes: Uint8Array): bigint {
  const number = fromBigEndian(bytes);
  if (Number.isSafeInteger(number)) return BigInt(number);
  // The bytes that do not fill a word come first, and have the sign.
  const head = bytes.length % 4 || 4;
  let integer = BigInt(fromBigEndian(bytes, 0, head));
  for (let at = head; at < bytes.length; at += 4) {
    integer = (integer << 32n) | BigInt(fromBigEndian(bytes, at, at + 4) >>> 0);
  }
  return integer;
}

/** Reads a two's complement integer. The result is exact if it is a safe integer. */
export function fromBigEndian(bytes: Uint8Array, start = 0, end: number = bytes.length): number {
  let number = bytes[start]! >= 0x80 ? -1 : 0;
  for (let at = start; at < end; at++) number = number * 0x100 + bytes[at]!;
  return number;
}

/** Validates the text, because it becomes part of the row's line. */
function formatEmbeddedJson(text: string): string {
  JSON.parse(text);
  return text.replaceAll(/[\n\r]/g, " ");
}

function unsupported(node: SchemaTree, type: string): RecordsError {
  const message =
    `column ${JSON.stringify(node.path[0])} has the Parquet type ${type}, which is not ` +
    "supported; list the other columns in the columns option";
  return new RecordsError("invalid-input", message);
}
