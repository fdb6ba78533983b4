import { csvFiles, defineJob, float64, sum, textFiles, utf8 } from "../../src/index.ts";
import { parquetFiles } from "../../src/parquet/index.ts";

export default function countRecords({ input, columns }: { input: string; columns: string }) {
  return defineJob<string, number, string>({
    name: "count",
    input: input.endsWith(".parquet")
      ? parquetFiles(input, columns ? { columns: columns.split(",") } : {})
      : csvFiles(input),
    key: utf8,
    value: float64,
    map: (_record, pairs) => pairs.emit("records", 1),
    combine: sum,
    reduce: (key, counts, write) => write(`${key}\t${[...counts].reduce(sum)}`),
    output: textFiles(),
  });
}
