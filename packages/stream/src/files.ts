/**
 * A source that reads or follows the files of a directory, and a sink that writes files atomically.
 *
 * @packageDocumentation
 */
export type { OnInvalid } from "./connectors/shared/decoding.ts";
export {
  filesSink,
  type FilesSinkDependencies,
  type FilesSinkOptions,
} from "./connectors/files/files-sink.ts";
export {
  filesSource,
  type FilesSourceDependencies,
  type FilesSourceOptions,
} from "./connectors/files/files-source.ts";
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
