import { transform } from "esbuild";
import { requireLazyImports } from "./edit-module.ts";

const OWN_URL = 'const importMetaUrl = require("node:url").pathToFileURL(__filename).href;\n';
/** Replaces esbuild's getters with ordinary properties, which `jest.spyOn` can redefine. */
const PLAIN_EXPORTS =
  'module.exports = Object.defineProperty({ ...module.exports }, "__esModule", { value: true });';

/**
 * Converts one chunk of an ES module build to CommonJS.
 *
 * A package's entry points must share chunks, or each would have its own copy of every class.
 * esbuild splits only ES modules, and tsup's own conversion also rewrites class fields and every
 * `import()`, which changes behavior.
 */
export async function toCommonJs(code: string, isEntryPoint: boolean): Promise<string> {
  // The extension also gives default imports the meaning that they have in Node.js.
  const path = "chunk.mjs";
  const prologue = code.includes("import.meta.url") ? OWN_URL : "";
  const body = code.includes("import(") ? requireLazyImports({ path, code }) : code;
  const converted = await transform(prologue + body, {
    sourcefile: path,
    format: "cjs",
    platform: "node",
    target: "node26",
    define: { "import.meta.url": "importMetaUrl" },
    banner: '"use strict";',
    footer: isEntryPoint ? PLAIN_EXPORTS : "",
  });
  return converted.code;
}
