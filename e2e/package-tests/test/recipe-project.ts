import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { ROOT } from "@quorate/packaging/workspace";
import { transformSync } from "esbuild";
import { onTestFinished } from "vitest";
import { withScopedNames } from "../src/code-blocks.ts";

export const RECIPE: string = join(ROOT, "packages/reference-cluster/recipe");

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
