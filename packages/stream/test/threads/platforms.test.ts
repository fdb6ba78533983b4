import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, relative } from "node:path";
import { pathToFileURL } from "node:url";
import { expect, it, onTestFinished } from "vitest";
import { runProgram } from "../../src/index.ts";

it("runProgram finds a module by its URL and by an absolute or relative path", async () => {
  const directory = mkdtempSync(join(tmpdir(), "quorate program (1) "));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const path = join(directory, "program.mjs");
  writeFileSync(path, "export default 1;");
  const url = pathToFileURL(path);
  for (const module of [url, url.href, path, relative(".", path)]) {
    await expect(runProgram(module)).rejects.toThrow(`${url.href} is not a pipeline program`);
  }
});
