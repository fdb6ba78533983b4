/** `pnpm docs:options`: regenerates the guides' tables of options from the doc comments. */
import { readFileSync, writeFileSync } from "node:fs";
import { ROOT } from "@quorate/packaging/workspace";
import { documents } from "./documents.ts";
import { withOptionTables } from "./option-tables.ts";
import { documentedExports, withProject } from "./public-surface.ts";

withProject(ROOT, (project) => {
  const documented = documentedExports(ROOT, project);
  for (const path of documents()) {
    const before = readFileSync(path, "utf8");
    const after = withOptionTables(before, documented, project.checker);
    if (after !== before) writeFileSync(path, after);
  }
});
