/** `pnpm docs:results`: fills the tables of benchmark results from `docs/benchmarks`. */
import { readFileSync, writeFileSync } from "node:fs";
import { documents } from "./documents.ts";
import { storedResults, withResultTables } from "./result-tables.ts";

for (const path of documents()) {
  const before = readFileSync(path, "utf8");
  const after = withResultTables(before, storedResults);
  if (after !== before) writeFileSync(path, after);
}
