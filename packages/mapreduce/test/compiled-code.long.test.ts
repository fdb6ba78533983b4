import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { expect, it } from "vitest";

const file = (path: string): string => fileURLToPath(new URL(`../${path}`, import.meta.url));

it.each([
  ["src/table/table-code.ts", "index.ts", "TABLE_CODE"],
  ["src/sort/sort-code.ts", "sort.ts", "SORT_CODE"],
  ["src/sort/merge-code.ts", "merge.ts", "MERGE_CODE"],
])("%s matches its source; if not, run pnpm assemble", async (compiled, source, name) => {
  const compile = createRequire(import.meta.url).resolve("@quorate/assembly/compile");
  const args = [compile, `assembly/program/${source}`, name];
  const { stdout } = await promisify(execFile)(process.execPath, args, { cwd: file(".") });
  expect(readFileSync(file(compiled), "utf8")).toBe(stdout);
});
