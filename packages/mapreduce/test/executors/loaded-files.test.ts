import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { expect, it, onTestFinished } from "vitest";
import { loadUnlessEdited } from "../../src/executors/loaded-files.ts";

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
])(
  "after an unobserved load, an edit is rejected if the job may have loaded it: %s",
  async (code, isLoaded) => {
    const directory = mkdtempSync(join(tmpdir(), "quorate edited-"));
    onTestFinished(() => rmSync(directory, { recursive: true }));
    const job = pathToFileURL(join(directory, "job.ts"));
    const config = join(directory, "config.ts");
    writeFileSync(job, code);
    writeFileSync(join(directory, "cycle.ts"), 'import "./job.ts"; export * from "./config.ts";');
    mkdirSync(join(directory, "settings"));
    writeFileSync(join(directory, "settings/index.ts"), 'export * from "../config.ts";');
    const errors = [];
    for (const input of ["monday", "monday", "tuesday"]) {
      writeFileSync(config, `export const input = "${input}";`);
      errors.push(await loadUnlessEdited(job.href, async () => {}).catch(String));
    }
    const last = isLoaded ? expect.stringContaining("config.ts has changed") : undefined;
    expect(errors).toEqual([undefined, undefined, last]);
  },
);

it.each([
  ["job.mjs", 'import rates from "./rates.json" with { type: "json" };', true],
  ["job.mjs", 'import "./rates.cjs";', false],
  ["job.mjs", 'import load from "./rates.cjs"; load();', true],
  [
    "job.mjs",
    'export const setup = () => import("./rates.json", { with: { type: "json" } });',
    false,
  ],
  ["job.cjs", 'require("./rates.json");', true],
  ["job.cjs", 'exports.setup = () => require("./rates.json");', false],
])(
  "an edit is rejected only if loading the job has loaded the file: %s, %s",
  async (name, code, isLoaded) => {
    const directory = mkdtempSync(join(tmpdir(), "quorate edited-"));
    onTestFinished(() => rmSync(directory, { recursive: true }));
    const job = join(directory, name);
    writeFileSync(job, code);
    writeFileSync(join(directory, "rates.cjs"), 'module.exports = () => require("./rates.json");');
    const load = async () => void createRequire(job)(job);
    const errors = [];
    for (const rate of [2, 2, 3]) {
      writeFileSync(join(directory, "rates.json"), String(rate));
      errors.push(await loadUnlessEdited(pathToFileURL(job).href, load).catch(String));
    }
    const last = isLoaded ? expect.stringContaining("rates.json has changed") : undefined;
    expect(errors).toEqual([undefined, undefined, last]);
  },
);
