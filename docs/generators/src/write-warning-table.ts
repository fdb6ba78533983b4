/** `pnpm docs:warnings`: fills in the table of warning codes. */
import { readFileSync, writeFileSync } from "node:fs";
import { WARNINGS_PAGE, withWarningTable } from "./warning-table.ts";

writeFileSync(WARNINGS_PAGE, withWarningTable(readFileSync(WARNINGS_PAGE, "utf8")));
