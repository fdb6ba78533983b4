import { csvFiles, jsonLines } from "@quorate/mapreduce";
import { format, inputPathOf } from "../workload.js";

const parquet = format === "parquet" ? await import("@quorate/mapreduce/parquet") : undefined;

/** Returns the input for a table in the workload's format. */
export function table(name, columns) {
  if (parquet) return parquet.parquetFiles(inputPathOf(name), { columns });
  return (format === "jsonl" ? jsonLines : csvFiles)(inputPathOf(name));
}
