import { pathOf } from "../workload.js";
import { forEachLine } from "./rows.js";

const totals = new Map();
await forEachLine(pathOf("lineitem"), (line) => {
  const item = JSON.parse(line);
  if (item.l_receiptdate <= item.l_commitdate) return;
  totals.set(item.l_shipmode, (totals.get(item.l_shipmode) ?? 0) + item.l_quantity);
});

export default Array.from(totals, ([mode, quantity]) => ({ mode, quantity }));
