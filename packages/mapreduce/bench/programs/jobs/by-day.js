import { csvFiles, defineMapJob, jsonLinesFiles, partitionedDirectories } from "@quorate/mapreduce";
import { inputPathOf } from "../workload.js";

export default defineMapJob({
  name: "a year of orders by day",
  input: csvFiles(inputPathOf("orders")),
  map(order, write) {
    const day = order.field("o_orderdate");
    if (!day.startsWith("1995")) return;
    write({ id: order.number("o_orderkey"), day, price: order.number("o_totalprice") });
  },
  output: partitionedDirectories(({ day }) => ({ day }), jsonLinesFiles()),
});
