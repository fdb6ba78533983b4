import { createReadStream } from "node:fs";
import { createInterface } from "node:readline";
import { pathOf, READ_COLUMNS } from "../workload.js";

const totals = new Map();
for await (const line of createInterface({ input: createReadStream(pathOf("readings")) })) {
  const row = JSON.parse(line);
  let total = 0;
  for (const column of READ_COLUMNS) total += row[column];
  totals.set(row.sensor, (totals.get(row.sensor) ?? 0) + total);
}

export default Array.from(totals, ([sensor, total]) => ({ sensor, total }));
