import { readdirSync, readFileSync } from "node:fs";
import { gunzipSync } from "node:zlib";
import { directory, format } from "../workload.js";

const totals = new Map();
for (const name of readdirSync(`${directory}/batches`)) {
  if (!name.endsWith(format)) continue;
  const bytes = readFileSync(`${directory}/batches/${name}`);
  // No quoted field contains a comma.
  const text = (name.endsWith(".gz") ? gunzipSync(bytes) : bytes).toString().replaceAll('"', "");
  const [header, ...rows] = text
    .trimEnd()
    .split("\n")
    .map((line) => line.split(","));
  const clerk = header.indexOf("o_clerk");
  const price = header.indexOf("o_totalprice");
  for (const row of rows)
    totals.set(row[clerk], (totals.get(row[clerk]) ?? 0) + Number(row[price]));
}

export default Array.from(totals, ([clerk, total]) => ({ clerk, total }));
