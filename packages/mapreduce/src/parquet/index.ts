/**
 * Apache Parquet as a job's input and output. Needs the optional dependency `hyparquet-writer`.
 *
 * @packageDocumentation
 */
import { checkPeerVersion } from "@quorate/runtime/peer-version/internal";

export { parquetFiles, type ParquetFilesOptions } from "./parquet-input.ts";
export { parquetOutput, type ParquetOutputOptions } from "./parquet-output.ts";
export type { ParquetColumnType } from "./column-types.ts";

checkPeerVersion("hyparquet-writer", import.meta.url);
// Loads the main entry point's types, so that an app's declarations can name them.
export type {} from "../index.ts"; // oxlint-disable-line unicorn/require-module-specifiers
