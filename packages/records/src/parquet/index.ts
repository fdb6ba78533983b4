/**
 * Reads Apache Parquet files.
 *
 * @packageDocumentation
 */
export type { ParquetOptions } from "./parquet-file.ts";
export { readParquet, type ReadParquetOptions } from "./read-parquet.ts";
