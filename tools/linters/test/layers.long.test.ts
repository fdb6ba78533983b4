import { join } from "node:path";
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

it.each([
  ["core/a.ts", 'import "../error.ts";'],
  ["core/deep/a.ts", 'import "../b.ts";'],
  ["left/a.ts", 'import "../right/b.ts";'],
  ["right/a.ts", 'import "../left/b.ts";'],
  ["core/io/a.ts", 'import "../../left/b.ts";'],
  ["index.ts", 'export * from "./core/io/a.ts";'],
  ["core/a.ts", 'import "../../outside.ts"; import "left";'],
])("%s may import from its own layer, a lower one or outside: %s", (file, code) => {
  expect(check(file, code)).not.toThrow();
});

it.each([
  ["core/a.ts", 'import { b } from "../left/b.ts";'],
  ["core/a.ts", 'import type { B } from "../left/b.ts";'],
  ["core/a.ts", 'export { b } from "../left/b.ts";'],
  ["core/a.ts", 'export * from "../left/b.ts";'],
  ["core/a.ts", 'import("../left/b.ts");'],
  ["core/a.ts", 'type B = import("../left/b.ts").B;'],
  ["core/a.ts", 'import "./io/b.ts";'],
  ["error.ts", 'import "./core/a.ts";'],
  ["left/a.ts", 'import "../index.ts";'],
])("%s must not import from a higher layer: %s", (file, code) => {
  expect(check(file, code, /is in a higher layer/)).not.toThrow();
});

it("a new directory must be given a layer", () => {
  expect(check("new/a.ts", "export {};", /is in no layer/)).not.toThrow();
});
