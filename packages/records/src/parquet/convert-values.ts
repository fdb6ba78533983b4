/**
 * Converts stored values by their annotation. hyparquet's own conversions round decimals, cut
 * timestamps to milliseconds and accept invalid UTF-8, so this file replaces them.
 */
import type { DecodedArray, ParquetParsers, SchemaElement } from "hyparquet";
import { convert, DEFAULT_PARSERS } from "hyparquet/src/convert.js";
import { annotationOf } from "./collections.ts";
import { formatDate, formatTimestamp, type Precision } from "./timestamps.ts";

/** A column chunk, as hyparquet describes it. */
export type ColumnDecoder = Parameters<typeof convert>[1];

const TEXT_DECODER = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });
const PRECISIONS = { MILLIS: 3, MICROS: 6, NANOS: 9 } as const;
const HEX_DIGITS = Buffer.from("0123456789abcdef");
/** The reused character codes of a UUID, and the position of each byte's two digits. */
const UUID = [...Buffer.from("00000000-0000-0000-0000-000000000000")];
const UUID_POSITIONS = [0, 2, 4, 6, 9, 11, 14, 16, 19, 21, 24, 26, 28, 30, 32, 34];

/** Conversions that hyparquet applies to annotated values. */
export const PARSERS: ParquetParsers = {
  ...DEFAULT_PARSERS,
  dateFromDays: formatDate,
  stringFromBytes: decodeUtf8,
  jsonFromBytes: decodeUtf8,
  uuidFromBytes: formatUuid,
};

/** Adds the older form of an annotation, which a writer may omit, and the decoders rely on. */
export function withLegacyAnnotation(element: SchemaElement): SchemaElement {
  const { logical_type: logical } = element;
  if (logical?.type === "DATE" || logical?.type === "JSON") {
    return { ...element, converted_type: logical.type };
  }
  if (logical?.type !== "DECIMAL") return element;
  return { ...element, scale: logical.scale, precision: logical.precision };
}

/** Removes the annotations whose values hyparquet must leave as they are stored. */
export function withoutLossyAnnotation(element: SchemaElement): SchemaElement {
  if (!["DECIMAL", "GEOMETRY", "GEOGRAPHY"].includes(annotationOf(element))) return element;
  const { converted_type: _converted, logical_type: _logical, ...rest } = element;
  return rest;
}

/** Converts the decoded physical values of a page to their logical type, such as a date or text. */
export function convertValues(values: DecodedArray, decoder: ColumnDecoder): DecodedArray {
  if (decoder.element.type === "INT96") return values; // They are already formatted.
  // hyparquet leaves a UUID as bytes unless the column has a fixed length.
  if (annotationOf(decoder.element) === "UUID") return (values as Uint8Array[]).map(formatUuid);
  const precision = timestampPrecision(decoder.element);
  if (precision === undefined) return convert(values, decoder);
  const texts: string[] = [];
  texts.length = values.length;
  for (let at = 0; at < values.length; at++) {
    texts[at] = formatTimestamp(values[at] as bigint, precision);
  }
  return texts;
}

/** Throws for invalid UTF-8. */
export function decodeUtf8(bytes: Uint8Array): string {
  return TEXT_DECODER.decode(bytes);
}

function timestampPrecision(element: SchemaElement): Precision | undefined {
  const { converted_type: converted, logical_type: logical } = element;
  if (converted === "TIMESTAMP_MILLIS") return PRECISIONS.MILLIS;
  if (converted === "TIMESTAMP_MICROS") return PRECISIONS.MICROS;
  return logical?.type === "TIMESTAMP" ? PRECISIONS[logical.unit] : undefined;
}

function formatUuid(bytes: Uint8Array): string {
  if (bytes.length !== UUID_POSITIONS.length) return DEFAULT_PARSERS.uuidFromBytes(bytes);
  for (let index = 0; index < bytes.length; index++) {
    const at = UUID_POSITIONS[index]!;
    UUID[at] = HEX_DIGITS[bytes[index]! >>> 4]!;
    UUID[at + 1] = HEX_DIGITS[bytes[index]! & 0xf]!;
  }
  return String.fromCharCode(...UUID);
}
