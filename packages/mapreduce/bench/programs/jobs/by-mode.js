import { defineJob, float64, jsonLinesFiles, sum, utf8 } from "@quorate/mapreduce";
import { table } from "./table.js";

export default defineJob({
  name: "late items by mode",
  input: table("lineitem"),
  key: utf8,
  value: float64,
  map(record, pairs) {
    const item = record.json();
    if (item.l_receiptdate > item.l_commitdate) pairs.emit(item.l_shipmode, item.l_quantity);
  },
  combine: sum,
  reduce: (mode, quantities, write) => write({ mode, quantity: [...quantities].reduce(sum) }),
  output: jsonLinesFiles(),
});
