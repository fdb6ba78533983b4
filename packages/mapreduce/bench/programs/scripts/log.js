import { LOG_LINE, pathOf } from "../workload.js";
import { forEachLine } from "./rows.js";

const totals = new Map();
await forEachLine(pathOf("access"), (line) => {
  const [, path, status, bytes] = LOG_LINE.exec(line);
  if (status === "200") totals.set(path, (totals.get(path) ?? 0) + Number(bytes));
});

export default Array.from(totals, ([path, bytes]) => ({ path, bytes }));
