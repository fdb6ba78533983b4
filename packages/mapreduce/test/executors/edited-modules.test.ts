import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { expect, it, onTestFinished, vi } from "vitest";
import { warnIfEdited } from "../../src/executors/edited-modules.ts";

it.each([
  ['import { input } from "./config.ts";', 1],
  ['import { input } from "./config.js";', 1],
  ['import { input } from "./config";', 1],
  ['import { input } from "./cycle.ts";', 1],
  ['const { input } = require("./config");', 1],
  ['const { input } = await import("./config.js");', 1],
  ['import { input } from "./settings";', 1],
  ['import type { Input } from "./config.ts";', 0],
  ['// import "./missing.ts"; import "./a%2Fb"; import ".";', 0],
])("an edited file is reported only if the job loads it: %s", (code, warnings) => {
  const directory = mkdtempSync(join(tmpdir(), "quorate edited-"));
  const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
  onTestFinished(() => {
    warn.mockRestore();
    rmSync(directory, { recursive: true });
  });
  const job = pathToFileURL(join(directory, "job.ts"));
  const config = join(directory, "config.ts");
  writeFileSync(job, code);
  writeFileSync(join(directory, "cycle.ts"), 'import "./job.ts"; export * from "./config.ts";');
  mkdirSync(join(directory, "settings"));
  writeFileSync(join(directory, "settings/index.ts"), 'export * from "../config.ts";');
  for (const input of ["monday", "monday", "tuesday"]) {
    writeFileSync(config, `export const input = "${input}";`);
    warnIfEdited(job.href);
  }
  const messages = warn.mock.calls.map(([message]) => String(message));
  expect(messages).toEqual(Array(warnings).fill(expect.stringContaining(config)));
});
