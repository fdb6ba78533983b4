import { csvFiles, defineJob, float64, jsonLinesFiles, sum, utf8 } from "@quorate/mapreduce";
import { inputPathOf } from "../workload.js";

export default defineJob({
  name: "sales by clerk",
  input: csvFiles(inputPathOf("batches/*")),
  key: utf8,
  value: float64,
  map: (order, pairs) => pairs.emit(order.field("o_clerk"), order.number("o_totalprice")),
  combine: sum,
  reduce: (clerk, totals, write) => write({ clerk, total: [...totals].reduce(sum) }),
  output: jsonLinesFiles(),
});
