import { runInNewContext } from "node:vm";
import { describe, expect, it } from "vitest";
import { toCommonJs } from "../src/build/commonjs.ts";
import { hasDefaultExport, renameImports, restoreConstants } from "../src/build/edit-module.ts";

const rename = (path, code) => renameImports({ path, code }, (name) => name.toUpperCase());

describe("renameImports", () => {
  it.each([
    ["a.js", 'import { a } from "x"; export * from "x"; export { b } from "x"; import("x");'],
    ["a.cjs", 'const ünïcode = "日本"; require("x");'],
    ["a.d.ts", 'import type { A } from "x"; export type B = import("x").B;'],
  ])("renames every kind of specifier in %s", (path, code) => {
    expect(rename(path, code)).toBe(code.replaceAll('"x"', '"X"'));
  });

  it("leaves strings and comments that look like imports unchanged", () => {
    const code = '// import "x"\nconst program = `import { a } from "x"`;';
    expect(rename("a.js", code)).toBe(code);
  });

  it("names the file that it cannot parse", () => {
    expect(() => rename("broken.js", "import {")).toThrow("cannot parse broken.js");
  });
});

describe("restoreConstants", () => {
  const restore = (code) => restoreConstants({ path: "a.js", code });

  it("declares capitalized top-level names with const, and keeps the column of the value", () => {
    expect(restore("var LIMIT = 1;\nvar Ring = class {};")).toBe(
      "const LIMIT=1;\nconst Ring=class {};",
    );
  });

  it("leaves variables, nested scopes and templates unchanged", () => {
    const code = "var count = 0;\nvar Late;\n{\nvar Inner = 1;\n}\nvar text = `\nvar NAME = 1`;";
    expect(restore(code)).toBe(code);
  });
});

it("hasDefaultExport tells a default export from named ones", () => {
  expect(hasDefaultExport({ path: "a.js", code: "var a; export { a as default };" })).toBe(true);
  expect(hasDefaultExport({ path: "a.js", code: "var a; export { a };" })).toBe(false);
});

describe("toCommonJs", () => {
  async function exportsOf(code, dependency) {
    const module = { exports: {} };
    runInNewContext(await toCommonJs(code), { module, require: () => dependency });
    return module.exports;
  }

  it("gives a default import the whole CommonJS module, as Node.js does", async () => {
    const dependency = { __esModule: true, default: "inner" };
    const { value } = await exportsOf('import x from "x"; export const value = x;', dependency);
    expect(value).toBe(dependency);
  });

  it("loads a lazy import with require", async () => {
    const { load } = await exportsOf('export const load = () => import("x");', { name: "x" });
    expect(await load()).toEqual({ name: "x" });
  });

  it("keeps import() for a module that the user names", async () => {
    expect(await toCommonJs("export const load = (url) => import(url);")).toContain("import(url)");
  });
});
