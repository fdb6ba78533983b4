import { defineMapJob, textFiles } from "@quorate/mapreduce";
import { parquetFiles } from "@quorate/mapreduce/parquet";

export default defineMapJob({
  name: "total length",
  input: parquetFiles("nothing"),
  map: (row, _write, context) => context.count("length", (row.json() as { v: string }).v.length),
  output: textFiles(),
});
