import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { expect, it, onTestFinished } from "vitest";
import { rejectEditedModules } from "../../src/executors/job-version.ts";

it.each([
  ['import { input } from "./config.ts";', true],
  ['import { input } from "./config.js";', true],
  ['import { input } from "./config";', true],
  ['import { input } from "./cycle.ts";', true],
  ['const { input } = require("./config");', true],
  ['const { input } = await import("./config.js");', true],
  ['import { input } from "./settings";', true],
  ['import type { Input } from "./config.ts";', false],
  ['// import "./missing.ts"; import "./a%2Fb"; import ".";', false],
])("an edited file is rejected only if the job loads it: %s", (code, isLoaded) => {
  const directory = mkdtempSync(join(tmpdir(), "quorate edited-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const job = pathToFileURL(join(directory, "job.ts"));
  const config = join(directory, "config.ts");
  writeFileSync(job, code);
  writeFileSync(join(directory, "cycle.ts"), 'import "./job.ts"; export * from "./config.ts";');
  mkdirSync(join(directory, "settings"));
  writeFileSync(join(directory, "settings/index.ts"), 'export * from "../config.ts";');
  const errors = ["monday", "monday", "tuesday"].map((input) => {
    writeFileSync(config, `export const input = "${input}";`);
    try {
      return rejectEditedModules(job.href);
    } catch (error) {
      return String(error);
    }
  });
  const last = isLoaded ? expect.stringContaining("config.ts has changed") : undefined;
  expect(errors).toEqual([undefined, undefined, last]);
});
