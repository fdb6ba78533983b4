/** Shared with sibling packages only. Any release can change it. */
export { PARQUET_RULES, ParquetFile } from "./parquet-file.ts";
