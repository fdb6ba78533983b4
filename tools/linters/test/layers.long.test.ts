import { dirname, join, relative } from "node:path";
import { RuleTester } from "oxlint/plugins-dev";
import { expect, it } from "vitest";
import plugin from "../src/layers.ts";

const ROOT = join(import.meta.dirname, "../../../example");
const options = [
  { root: "example", order: [".", "core", ["left", "right"], "core/io", "index.ts"] },
];

function check(file, code, ...messages) {
  RuleTester.describe = RuleTester.it = (_title, body) => body();
  const test = { filename: join(ROOT, file), code, options };
  const errors = messages.map((message) => ({ message }));
  const [valid, invalid] = errors.length > 0 ? [[], [{ ...test, errors }]] : [[test], []];
  return () => new RuleTester().run("layers", plugin.rules.layers, { valid, invalid });
}

/** The ways to refer to another module, with PATH in place of its specifier. */
const REFERENCES = [
  "import { b } from PATH;",
  "import type { B } from PATH;",
  "export { b } from PATH;",
  "export * from PATH;",
  "import(PATH);",
  "type B = import(PATH).B;",
];
const referencesOf = (file, target) =>
  REFERENCES.map((code) => code.replace("PATH", `"./${relative(dirname(file), target)}"`));

it.each([
  ["core/a.ts", "error.ts"],
  ["core/deep/a.ts", "core/b.ts"],
  ["left/a.ts", "right/b.ts"],
  ["right/a.ts", "left/b.ts"],
  ["core/io/a.ts", "left/b.ts"],
  ["index.ts", "core/io/a.ts"],
  ["core/a.ts", "../outside.ts"],
])("%s may import %s, which is in its own layer, a lower one or outside", (file, target) => {
  for (const code of referencesOf(file, target)) expect(check(file, code)).not.toThrow();
});

it.each([
  ["core/a.ts", "left/b.ts"],
  ["core/a.ts", "core/io/b.ts"],
  ["error.ts", "core/a.ts"],
  ["left/a.ts", "index.ts"],
])("%s must not import %s, which is in a higher layer", (file, target) => {
  for (const code of referencesOf(file, target)) {
    expect(check(file, code, /is in a higher layer/)).not.toThrow();
  }
});

it("a package's name is not a path", () => {
  expect(check("error.ts", 'import "core";')).not.toThrow();
});

it("a new directory must be given a layer", () => {
  expect(check("new/a.ts", "export {};", /is in no layer/)).not.toThrow();
});
