import { readdirSync, readFileSync } from "node:fs";
import { dirname, join, relative, sep } from "node:path";
import { expect, it } from "vitest";

const SOURCES = join(import.meta.dirname, "../src");
/** Each layer may import only from itself and from the layers before it. */
const LAYERS = [
  ["cluster-error.ts"],
  ["supervisor", "index.ts"],
  ["nodes", "internal.ts"],
  ["gateway", "dashboard.ts"],
  ["app"],
];

function layerOf(path: string): number {
  const [top = ""] = relative(SOURCES, path).split(sep);
  const layer = LAYERS.findIndex((names) => names.includes(top));
  if (layer < 0) throw new Error(`${path} belongs to no layer`);
  return layer;
}

it("imports, including type imports, go one way: supervisor <- nodes <- gateway <- app", () => {
  const files = readdirSync(SOURCES, { recursive: true, encoding: "utf8" });
  const imports = files
    .filter((file) => file.endsWith(".ts"))
    .map((file) => join(SOURCES, file))
    .flatMap((file) =>
      [...readFileSync(file, "utf8").matchAll(/(?:from |import[ (])"(\.[^"]*\.ts)"/g)].map(
        ([, target = ""]) => ({ file, target: join(dirname(file), target) }),
      ),
    );
  expect(imports.length).toBeGreaterThan(100);
  expect(imports.filter(({ file, target }) => layerOf(target) > layerOf(file))).toEqual([]);
});
