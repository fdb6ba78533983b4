/**
 * Reads Apache Parquet files. Needs the optional dependency `hyparquet`.
 *
 * @packageDocumentation
 */
export { PARQUET_RULES, ParquetFile, type ParquetOptions } from "./parquet-file.ts";
export { readParquet, type ReadParquetOptions } from "./read-parquet.ts";
