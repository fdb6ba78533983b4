/**
 * Reads CSV, JSON lines and plain text, compressed or not, in any encoding and with any line ends.
 * `readRecords` reads a stream of bytes.
 *
 * @packageDocumentation
 */
export { type ReadOptions, readRecords } from "./read-records.ts";
export {
  csvRows,
  type CsvRowsOptions,
  jsonArray,
  jsonLines,
  type JsonLinesOptions,
  type RecordFormat,
  textLines,
} from "./formats.ts";
export type { Fields, FieldType, RowOf } from "./fields.ts";
export {
  BYTE_ORDER_MARK,
  csvFields,
  csvRecord,
  type CsvRecordOptions,
  type CsvValue,
} from "./csv.ts";
export { type NumberFormat, numberReader } from "./number.ts";
export { RecordsError, type RecordsErrorCode, type RecordLocation } from "./records-error.ts";

export type { Compression } from "./unpack.ts";
export type { TextOptions } from "./open-text.ts";
export type { CsvOptions } from "./csv-head.ts";
export { JsonFields } from "./json/json-fields.ts";
export type { JsonOptions, LargeIntegers } from "./json/parse-json.ts";
