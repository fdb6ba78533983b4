import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { expect, it } from "vitest";

const file = (path) => fileURLToPath(new URL(`../${path}`, import.meta.url));

it("the embedded scanner matches its source (if not, run pnpm assemble)", async () => {
  const compile = createRequire(import.meta.url).resolve("@quorate/assembly/compile");
  const args = [compile, "assembly/scanner.ts", "SCANNER_CODE"];
  const { stdout } = await promisify(execFile)(process.execPath, args, { cwd: file(".") });
  expect(readFileSync(file("src/columns/scanner-code.ts"), "utf8")).toBe(stdout);
});
