/**
 * Reads Apache Parquet files.
 *
 * @packageDocumentation
 */
export { PARQUET_RULES, ParquetFile, type ParquetOptions } from "./parquet-file.ts";
export { readParquet, type ReadParquetOptions } from "./read-parquet.ts";
