import { readdirSync } from "node:fs";
import { join } from "node:path";
import { publicPackages, ROOT } from "@quorate/packaging/workspace";

/** The Markdown documents at the root, in the packages and under `docs/`, except generated files. */
export function documents(): readonly string[] {
  const packages = publicPackages().map(({ folder }) => folder);
  const manual = ["docs", "docs/how-it-works", "docs/reference"].map((path) => join(ROOT, path));
  return [ROOT, ...packages, ...manual]
    .flatMap((directory) => readdirSync(directory).map((name) => join(directory, name)))
    .filter((path) => path.endsWith(".md"));
}
