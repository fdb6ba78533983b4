import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { ROOT } from "@quorate/packaging/workspace";
import { transformSync } from "esbuild";
import { expect, onTestFinished } from "vitest";
import { withScopedNames } from "../src/code-blocks.ts";

export const RECIPE: string = join(ROOT, "packages/reference-cluster/recipe");
export const MINIMAL: string = join(ROOT, "packages/reference-cluster/minimal");

/** Compiles a recipe to `.mjs` files that import the build. They are removed when the test ends. */
export function compileRecipe({ from = RECIPE, edit = (source, _name) => source } = {}) {
  // Inside this package, so that the recipe's imports resolve.
  const project = mkdtempSync(join(import.meta.dirname, "../node_modules/.recipe-"));
  onTestFinished(() => rmSync(project, { recursive: true }));
  for (const name of readdirSync(from).filter((each) => each.endsWith(".ts"))) {
    const source = withScopedNames(edit(readFileSync(join(from, name), "utf8"), name));
    // Node.js runs no TypeScript inside node_modules.
    const { code } = transformSync(source.replaceAll('.ts"', '.mjs"'), { loader: "ts" });
    writeFileSync(join(project, name.replace(/ts$/, "mjs")), code);
  }
  return { project, load: (name) => import(pathToFileURL(join(project, `${name}.mjs`)).href) };
}

export function jobSection(recipe = RECIPE) {
  return /## Add a job\n.*?\n## /s.exec(readFileSync(join(recipe, "README.md"), "utf8"))[0];
}

/** Returns a copy of a recipe, with each block of "Add a job" applied to the file named before it. */
export function withJob(recipe = RECIPE) {
  const copy = mkdtempSync(join(tmpdir(), "recipe-job-"));
  onTestFinished(() => rmSync(copy, { recursive: true }));
  cpSync(recipe, copy, { recursive: true });
  const blocks = jobSection(recipe).matchAll(/`(\w+\.ts)`:\n\n```(.+?)\n(.*?)```/gs);
  for (const [, name, kind, code] of blocks) {
    const path = join(copy, name);
    const source = readFileSync(path, { encoding: "utf8", flag: "a+" });
    const without = (lines) => code.replaceAll(lines, "").replaceAll(/^./gm, "");
    const edited =
      kind === "diff" ? source.replace(without(/^\+.*\n/gm), without(/^-.*\n/gm)) : source + code;
    expect(edited).not.toBe(source);
    writeFileSync(path, edited);
  }
  return copy;
}
