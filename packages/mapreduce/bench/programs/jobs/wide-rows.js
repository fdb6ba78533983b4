import { defineJob, float64, jsonLines, jsonLinesFiles, sum, utf8 } from "@quorate/mapreduce";
import { inputPathOf, READ_COLUMNS } from "../workload.js";

export default defineJob({
  name: "readings by sensor",
  input: jsonLines(inputPathOf("readings")),
  key: utf8,
  value: float64,
  map(row, pairs) {
    let total = 0;
    for (const column of READ_COLUMNS) total += Number(row.field(column));
    pairs.emit(row.field("sensor"), total);
  },
  combine: sum,
  reduce: (sensor, totals, write) => write({ sensor, total: [...totals].reduce(sum) }),
  output: jsonLinesFiles(),
});
