/** `pnpm docs:results`: fills in the benchmark results and the counts of planted bugs. */
import { readFileSync, writeFileSync } from "node:fs";
import { foundBugs, withBugCounts } from "./bug-counts.ts";
import { documents } from "./documents.ts";
import { storedResults, withResultTables } from "./result-tables.ts";

for (const path of documents()) {
  const before = readFileSync(path, "utf8");
  const after = withBugCounts(withResultTables(before, storedResults), foundBugs);
  if (after !== before) writeFileSync(path, after);
}
