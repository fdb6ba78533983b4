/**
 * A source and a sink for lines of text: standard input and output, or any other byte stream.
 *
 * @packageDocumentation
 */
export { linesSink, linesSource, type LinesSourceOptions } from "./connectors/streams/lines.ts";
export {
  csvRecord,
  csvRows,
  type CsvRowsOptions as CsvOptions,
  jsonArray,
  jsonLines,
  type JsonLinesOptions,
  type RecordFormat as FileFormat,
  textLines,
} from "@quorate/records";
// Loads the main entry point's types, so that an app's declarations can name them.
export type {} from "./index.ts"; // oxlint-disable-line unicorn/require-module-specifiers
